/** @import { Gap, WatchEvent } from "../lib/watch.js" */
import { keyLink } from "../keys/link.js";
import { recognize } from "../kubernetes/stored.js";
import { objectSummary } from "../kubernetes/views.js";
import { escapeBytes } from "../lib/bytes.js";
import { valueOf } from "../lib/kv.js";
import { badge, code, h, tableRow } from "../ui/dom.js";
import { warning } from "../ui/states.js";

const PREVIEW_BYTES = 120;

/** @param {WatchEvent | Gap} entry */
export function entryRow(entry) {
  if (!("kv" in entry)) {
    const message = `Gap: revisions ${entry.first} to ${entry.last} have been compacted, so their events are unknown.`;
    return h("tr", {}, h("td", { colspan: 4 }, warning(message)));
  }
  const { type, kv } = entry;
  const value = valueOf(kv);
  const stored = recognize(value);
  const preview = escapeBytes(value.slice(0, PREVIEW_BYTES)) + (value.length > PREVIEW_BYTES ? "…" : "");
  return tableRow([
    kv.mod_revision,
    type ? badge("Delete", "bad") : badge("Put", "accent"),
    keyLink(atob(kv.key)),
    stored ? objectSummary(stored, value) : code(preview),
  ]);
}
