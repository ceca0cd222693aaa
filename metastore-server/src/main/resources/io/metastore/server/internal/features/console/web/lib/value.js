// The text, JSON and hex forms of a value.
/** @import { Bytes } from "./bytes.js" */
import { decodeUtf8, encodeUtf8, escapeBytes, hexPairs, parseHex, unescapeBytes } from "./bytes.js";

/** @typedef {{text: string, parse: (edited: string) => Bytes}} Draft An editable form; `parse(text)` is the value. */

const BOM = "\ufeff";
const MAX_INDENT = 32;

/**
 * Undefined for a binary value.
 * @param {Bytes} value
 */
export function asText(value) {
  const text = decodeUtf8(value);
  return text === undefined || /[^\P{Cc}\t\r\n]/u.test(text) ? undefined : text;
}

/**
 * Indents JSON token by token, which keeps large numbers and duplicate fields. Undefined if the value is not JSON.
 * @param {Bytes} value
 */
export function asJson(value) {
  const text = asText(value)?.trim() ?? "";
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  let depth = 0;
  const newline = () => "\n" + "  ".repeat(Math.min(depth, MAX_INDENT));
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    switch (token) {
      case "{":
      case "[":
        depth++;
        return token + newline();
      case "}":
      case "]":
        depth--;
        return newline() + token;
      case ",":
        return token + newline();
      case ":":
        return ": ";
      default:
        return token.trim();
    }
  });
}

/** @param {Bytes} value */
export function asHexDump(value) {
  return value.replace(/.{1,16}/gs, (line, offset) => {
    const printable = line.replace(/[^ -~]/g, ".");
    return `${offset.toString(16).padStart(6, "0")}  ${hexPairs(line).join(" ").padEnd(47)}  ${printable}\n`;
  });
}

/**
 * A textarea turns every line ending into LF, so the draft restores CRLF, and keeps a BOM out of the user's way.
 * @param {Bytes} value
 * @returns {Draft | undefined} undefined if editing as text would change other bytes
 */
export function textDraft(value) {
  const original = asText(value);
  if (original === undefined) return undefined;
  const bom = original.startsWith(BOM) ? BOM : "";
  const lineEnding = original.includes("\r\n") ? "\r\n" : "\n";
  const text = original.slice(bom.length).replace(/\r\n?/g, "\n");
  /** @param {string} edited */
  const parse = (edited) => encodeUtf8(bom + edited.replaceAll("\n", lineEnding));
  return parse(text) === value ? { text, parse } : undefined;
}

/**
 * Lines in the notation of key names.
 * @param {Bytes} value
 * @returns {Draft}
 */
export function escapedDraft(value) {
  return { text: value.split("\n").map(escapeBytes).join("\n"), parse: unescapeBytes };
}

/**
 * @param {Bytes} value
 * @returns {Draft}
 */
export function hexDraft(value) {
  return { text: value.replace(/.{1,16}/gs, (line) => `${hexPairs(line).join(" ")}\n`), parse: parseHex };
}
