import { duration } from "../lib/format.js";
import { h } from "./dom.js";

const TICK_MILLIS = 250;

/** @param {HTMLElement} timer */
function update(timer) {
  const text = duration(Math.max(0, Math.round((Number(timer.dataset.deadline) - performance.now()) / 1000)));
  if (timer.textContent !== text) timer.textContent = text;
}

setInterval(() => document.querySelectorAll("time").forEach(update), TICK_MILLIS);

/** @param {string} seconds */
export function countdown(seconds) {
  const timer = h("time", { role: "timer", "data-deadline": performance.now() + 1000 * Number(seconds) });
  update(timer);
  return timer;
}
