/** @import { Bytes } from "../lib/bytes.js" */
import { escapeBytes } from "../lib/bytes.js";
import { asHexDump, asJson, asText } from "../lib/value.js";
import { button, choices, h, stack } from "../ui/dom.js";
import { placeholder } from "../ui/states.js";

/** Laying out megabytes of text takes seconds. */
const PREVIEW_CHARACTERS = 100_000;

/** @param {Bytes} value */
export function valueViewer(value) {
  if (!value) return placeholder("The value is empty.");
  const text = asText(value);
  const json = asJson(value);
  /** @type {Record<string, () => string>} */
  const formats = {
    Text: () => text ?? escapeBytes(value),
    ...(json && { JSON: () => json }),
    Hex: () => asHexDump(value),
  };
  const content = h("pre", { tabindex: 0 });
  const plainFormat = text ? "Text" : "Hex";
  const selector = choices(Object.keys(formats), json ? "JSON" : plainFormat, (format) =>
    show(content, formats[format]()),
  );
  return stack(selector, content);
}

/**
 * @param {HTMLElement} content
 * @param {string} text
 */
function show(content, text) {
  content.replaceChildren(text.slice(0, PREVIEW_CHARACTERS));
  if (text.length > PREVIEW_CHARACTERS)
    content.append(
      "…\n",
      button("Show all", () => content.replaceChildren(text)),
    );
}
