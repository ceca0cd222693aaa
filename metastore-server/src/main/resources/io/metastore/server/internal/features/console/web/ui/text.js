// Views of long text.
import { diffLines } from "../lib/diff.js";
import { button, choices, h, muted, stack, visibleText } from "./dom.js";

/** Laying out megabytes of text takes seconds. */
const PREVIEW_CHARACTERS = 100_000;
const CONTEXT_LINES = 5;
const MAX_LINES = 5000;

/** @param {Record<string, () => string>} formats */
export function formatPicker(formats, initial = Object.keys(formats)[0]) {
  const content = h("pre", { tabindex: 0 });
  const selector = choices(Object.keys(formats), initial, (format) => show(content, formats[format]()));
  return stack(selector, content);
}

/**
 * @param {HTMLElement} content
 * @param {string} text
 */
function show(content, text) {
  content.replaceChildren(visibleText(text.slice(0, PREVIEW_CHARACTERS).replace(/\p{Cs}$/u, "")));
  if (text.length > PREVIEW_CHARACTERS)
    content.append(
      "…\n",
      button("Show all", () => content.replaceChildren(visibleText(text))),
    );
}

/**
 * @param {string} before
 * @param {string} after
 */
export function textDiff(before, after) {
  const [a, b] = [before, after].map((text) => (text ? text.split("\n") : []));
  const lines = diffLines(a, b);
  const view = h("pre", { class: "diff", tabindex: 0 });
  let skipping = false;
  for (const [i, { sign, text }] of lines.entries()) {
    if (view.childNodes.length >= MAX_LINES) {
      view.append(muted(`${lines.length - i} more lines are not shown.`));
      break;
    }
    const nearChange = lines
      .slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1)
      .some((line) => line.sign !== " ");
    if (sign === "+") view.append(h("ins", { class: "good" }, `+ ${text}`));
    else if (sign === "-") view.append(h("del", { class: "bad" }, `- ${text}`));
    else if (nearChange) view.append(h("span", {}, `  ${text}`));
    else if (!skipping) view.append(muted("  …"));
    skipping = !nearChange;
  }
  return view;
}
