/** @typedef {string} Bytes One character per byte, as `atob` returns. */

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const INVISIBLE = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;
/** Invisible characters, except the white space of ordinary text. */
const HIDDEN_IN_TEXT = /((?:(?![ \t\n]|\r\n|\r$)[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]){1,256})/u;
const UTF8_SEQUENCE_OR_BYTE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]/g;

/** @param {string} text */
export function encodeUtf8(text) {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

/**
 * @param {Bytes} bytes
 * @returns {string | undefined} undefined for invalid UTF-8
 */
export function decodeUtf8(bytes) {
  try {
    return decoder.decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
  } catch {
    return undefined;
  }
}

/**
 * Shows bytes unambiguously: invalid UTF-8 and invisible characters become `\xhh`, and a backslash is doubled.
 * @param {Bytes} bytes
 */
export function escapeBytes(bytes) {
  return bytes.replaceAll("\\", "\\\\").replace(UTF8_SEQUENCE_OR_BYTE, (sequence) => {
    const text = decodeUtf8(sequence);
    return text && !INVISIBLE.test(text) ? text : `\\x${hexPairs(sequence).join("\\x")}`;
  });
}

/**
 * Like {@link escapeBytes}, and also escapes the spaces that a reader would miss: at either end, or in a row.
 * @param {Bytes} name
 */
export function escapeName(name) {
  return escapeBytes(name).replace(/(?<![^ ]) | (?![^ ])/g, "\\x20");
}

/**
 * Splits text into visible parts, at even indexes, and the invisible characters between them.
 * @param {string} text
 */
export function splitAtInvisible(text) {
  return text.split(HIDDEN_IN_TEXT);
}

/** @param {string} text in the notation of {@link escapeBytes} */
export function unescapeBytes(text) {
  return encodeUtf8(text).replace(/\\(\\|x[0-9a-fA-F]{2})?/g, (_, escape) => {
    if (!escape) throw new Error("Invalid escape: write \\\\ for a backslash and \\xhh for a byte.");
    return escape === "\\" ? escape : parseHex(escape.slice(1));
  });
}

/** @param {Bytes} bytes */
export function hexPairs(bytes) {
  return Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0"));
}

/** @param {string} text */
export function parseHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error("Invalid hex: write two digits for each byte.");
  return digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)));
}

/**
 * The `key` and `range_end` fields that select a prefix.
 * @param {Bytes} prefix
 */
export function prefixRange(prefix) {
  const stem = prefix.replace(/\xff+$/, "");
  const end = stem && stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
  return { key: btoa(prefix || "\0"), range_end: btoa(end || "\0") };
}
