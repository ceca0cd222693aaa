/** @import { Bytes } from "../lib/bytes.js" */
/** @import { Gap, WatchEvent } from "../lib/watch.js" */
import { keyLink } from "../keys/link.js";
import { recognize } from "../kubernetes/stored.js";
import { objectSummary } from "../kubernetes/views.js";
import { escapeBytes } from "../lib/bytes.js";
import { valueOf } from "../lib/kv.js";
import { badge, code, h, tableRow } from "../ui/dom.js";
import { warning } from "../ui/states.js";

const PREVIEW_BYTES = 120;

/** The beginning of a value, up to the end of a UTF-8 character. @param {Bytes} value */
function preview(value) {
  const restOfCharacter = value.slice(PREVIEW_BYTES).match(/^[\x80-\xbf]{1,3}/)?.[0] ?? "";
  const shown = value.slice(0, PREVIEW_BYTES) + restOfCharacter;
  return escapeBytes(shown) + (shown.length < value.length ? "…" : "");
}

/** @param {WatchEvent | Gap} entry */
export function entryRow(entry) {
  if (!("kv" in entry)) {
    const message = `Gap: ${entry.explanation}, so their events are unknown.`;
    return h("tr", {}, h("td", { colspan: 4 }, warning(message)));
  }
  const { type, kv } = entry;
  const value = valueOf(kv);
  const stored = recognize(value);
  return tableRow([
    kv.mod_revision,
    type ? badge("Delete", "bad") : badge("Put", "accent"),
    keyLink(atob(kv.key)),
    stored ? objectSummary(stored, value) : code(preview(value)),
  ]);
}
