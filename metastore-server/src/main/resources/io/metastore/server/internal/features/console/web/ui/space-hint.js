import { h } from "./dom.js";
import { warning } from "./states.js";

/**
 * Points out a space at either end of a field, which is easy to paste and hard to see. Keys can have one, so it counts.
 * @param {string} label
 * @param {string} text
 */
export function spaceHint(label, text) {
  if (text === text.trim()) return h("div");
  const side = text === text.trimStart() ? "ends" : "begins";
  return warning(`${label} ${side} with a space, so only keys with that space match.`);
}
