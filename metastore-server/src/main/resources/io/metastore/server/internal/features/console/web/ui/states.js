// Empty, loading and error states.
/** @import { Child } from "./dom.js" */
import { button, h, stack } from "./dom.js";
import { patch } from "./patch.js";

const STALE_MILLIS = 5000;

/** @param {Child[]} message */
export const placeholder = (...message) => h("p", { class: "placeholder", role: "status" }, ...message);

/**
 * @param {unknown} error
 * @param {Child[]} extras
 */
export function errorNotice(error, ...extras) {
  const message = error instanceof Error ? error.message : String(error);
  return h("div", { class: "notice bad row spread", role: "alert" }, h("span", {}, message), ...extras);
}

/** @type {(message: string, ...extras: Child[]) => HTMLElement} */
export const warning = (message, ...extras) =>
  h("div", { class: "notice warn row spread" }, h("span", {}, message), ...extras);

/**
 * Shows a loading state, then the content or an error with a retry button.
 * @param {() => Promise<Child>} render
 */
export function load(render) {
  const container = h("div");
  async function attempt() {
    container.replaceChildren(placeholder("Loading…"));
    container.replaceChildren(await render().catch((error) => errorNotice(error, button("Retry", attempt))));
  }
  attempt();
  return container;
}

/**
 * Runs a task now and after each interval, while the tab is visible.
 * @param {AbortSignal} signal
 * @param {number} intervalMillis
 * @param {() => Promise<void>} task
 */
export async function repeat(signal, intervalMillis, task) {
  if (signal.aborted) return;
  if (!document.hidden) await task();
  setTimeout(() => repeat(signal, intervalMillis, task), intervalMillis);
}

/**
 * Renders repeatedly. After an error or a long wait the last content stays, marked as stale.
 * @param {AbortSignal} signal
 * @param {number} intervalMillis
 * @param {() => Promise<HTMLElement>} render
 * @param {() => HTMLElement | undefined} [renderStale] replaces content that would mislead once it is stale
 */
export function poll(signal, intervalMillis, render, renderStale) {
  const problem = h("div");
  const content = h("div", {}, placeholder("Loading…"));
  /** @param {unknown} error */
  function markStale(error) {
    patch(problem, h("div", {}, errorNotice(error, "This page is out of date. Retrying…")));
    const stale = renderStale?.();
    if (stale) patch(content, h("div", {}, stale));
  }
  repeat(signal, intervalMillis, async () => {
    const timer = setTimeout(markStale, STALE_MILLIS, "The member is not responding.");
    try {
      patch(content, h("div", {}, await render()));
      problem.replaceChildren();
    } catch (error) {
      markStale(error);
    }
    clearTimeout(timer);
  });
  return stack(problem, content);
}

/**
 * A form that runs one submission at a time and reports its failure.
 * @param {"row" | "stack"} layout
 * @param {() => void | Promise<void>} submit
 * @param {Child[]} children
 */
export function form(layout, submit, ...children) {
  const problem = h("div");
  const element = h("form", { class: layout, spellcheck: "false" }, ...children);
  element.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (element.ariaBusy) return;
    element.ariaBusy = "true";
    problem.replaceChildren();
    try {
      await submit();
    } catch (error) {
      problem.replaceChildren(errorNotice(error));
      problem.scrollIntoView({ block: "nearest" });
    }
    element.ariaBusy = null;
  });
  return stack(problem, element);
}

/**
 * Submits a new {@link form} with the input that the URL has supplied, so that an error appears above the form.
 * @param {HTMLElement} view
 */
export function submitNow(view) {
  view.querySelector("form")?.dispatchEvent(new Event("submit", { cancelable: true }));
}
