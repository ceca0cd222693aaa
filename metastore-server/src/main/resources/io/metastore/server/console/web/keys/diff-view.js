/** @import { Bytes } from "../lib/bytes.js" */
import { diffLines } from "../lib/diff.js";
import { asHexDump, asJson, asText } from "../lib/value.js";
import { h, muted } from "../ui/dom.js";

const CONTEXT_LINES = 5;
const MAX_LINES = 5000;

/**
 * @param {Bytes} before
 * @param {Bytes} after
 */
export function diffView(before, after) {
  if (before === after) return muted("The values are identical.");
  const [a, b] = comparableForms(before, after).map((text) => (text ? text.split("\n") : []));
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

/**
 * The most readable form that both values have and that shows a difference.
 * @param {Bytes[]} values
 */
function comparableForms(...values) {
  for (const format of [asJson, asText]) {
    const [a, b] = values.map((value) => value && format(value));
    if (a !== undefined && b !== undefined && a !== b) return [a, b];
  }
  return values.map(asHexDump);
}
