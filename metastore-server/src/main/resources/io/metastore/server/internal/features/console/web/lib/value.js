// The text, JSON and hex forms of a value.
/** @import { Bytes } from "./bytes.js" */
import { decodeUtf8, encodeUtf8, escapeBytes, hexPairs, parseHex, unescapeBytes } from "./bytes.js";

/**
 * @typedef {object} Draft An editable form of a value.
 * @property {string} text
 * @property {(edited: string) => Bytes} parse `parse(text)` is the value
 * @property {string} note tells the user how the saved bytes differ from the typed text; empty if they do not
 */

export const ESCAPES = "\\\\ is saved as one backslash, and \\xhh as one byte.";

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
 * @returns {Draft | undefined} undefined for a binary value, and if editing as text would change other bytes
 */
export function textDraft(value) {
  const original = decodeUtf8(value);
  if (original === undefined || original.includes("\0")) return undefined;
  const bom = original.startsWith(BOM) ? BOM : "";
  const lineEnding = original.includes("\r\n") ? "\r\n" : "\n";
  const text = original.slice(bom.length).replace(/\r\n?/g, "\n");
  /** @param {string} edited */
  const parse = (edited) => encodeUtf8(bom + edited.replaceAll("\n", lineEnding));
  const kept = [bom && "byte order mark", lineEnding !== "\n" && "CRLF line endings"].filter(Boolean).join(" and ");
  return parse(text) === value ? { text, parse, note: kept && `The value keeps its ${kept}.` } : undefined;
}

/**
 * Lines in the notation of key names.
 * @param {Bytes} value
 * @returns {Draft}
 */
export function escapedDraft(value) {
  return { text: value.split("\n").map(escapeBytes).join("\n"), parse: unescapeBytes, note: ESCAPES };
}

/**
 * @param {Bytes} value
 * @returns {Draft}
 */
export function hexDraft(value) {
  const text = value.replace(/.{1,16}/gs, (line) => `${hexPairs(line).join(" ")}\n`);
  return { text, parse: parseHex, note: "Each pair of hex digits is saved as one byte. White space is ignored." };
}
