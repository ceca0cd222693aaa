import { button, h, row, stack } from "./dom.js";

/** @typedef {(next: string | undefined) => HTMLElement} Controls Builds the buttons, given the next page's cursor. */

/**
 * Shows a listing one page at a time.
 * @param {(from: string | undefined, controls: Controls, leaving: AbortSignal) => HTMLElement} render
 */
export function pager(render) {
  const container = h("div", { tabindex: -1 });
  /** @param {string[]} cursors of all pages up to this one */
  function show(cursors) {
    const page = new AbortController();
    /** @param {string[]} target */
    function go(target) {
      page.abort();
      show(target);
      container.focus();
    }
    /** @type {Controls} */
    const controls = (next) =>
      next || cursors.length
        ? row(
            button("Previous", () => go(cursors.slice(0, -1)), { disabled: !cursors.length }),
            button("Next", () => next && go([...cursors, next]), { disabled: !next, value: next ?? "" }),
          )
        : stack();
    container.replaceChildren(render(cursors.at(-1), controls, page.signal));
  }
  show([]);
  return container;
}
