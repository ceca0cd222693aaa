/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
import { recognize } from "../kubernetes/stored.js";
import { query } from "../lib/api.js";
import { escapeName } from "../lib/bytes.js";
import { hexId, size } from "../lib/format.js";
import { get, valueOf } from "../lib/kv.js";
import { countdown } from "../ui/countdown.js";
import { badge, button, card, code, h, row, spread, stack } from "../ui/dom.js";
import { patch } from "../ui/patch.js";
import { repeat } from "../ui/states.js";
import { changeNotice } from "./change-notice.js";
import { confirmDelete, confirmRestore } from "./confirm.js";
import { openEditor } from "./editor.js";
import { historyView } from "./history.js";
import { keyUrl, leaseLink } from "./link.js";
import { oldestMark } from "./oldest.js";
import { valueViewer } from "./viewer.js";

const LEASE_REFRESH_MILLIS = 3000;

/**
 * A key's value, history and actions.
 * @param {Bytes} key
 * @param {AbortSignal} signal aborted when the key leaves the screen
 * @param {() => void} reload
 */
export async function keyDetail(key, signal, reload) {
  const current = await get(key);
  /** @type {{writable: boolean, deletionRevision: string}} */
  const { writable, deletionRevision } = await query("key", { key: btoa(key) });
  const deleted = BigInt(deletionRevision);
  /** @param {KeyValue} version */
  const restore = (version) => confirmRestore(key, current, version);

  const actions = row(
    writable ? "" : badge("Read-only"),
    button("Watch", () => location.assign(keyUrl(key, "watch"))),
  );
  if (writable && current) {
    actions.append(
      button("Delete", () => confirmDelete(key, current), { class: "bad" }),
      recognize(valueOf(current))?.binary ? "" : button("Edit", () => openEditor(key, current), { class: "primary" }),
    );
  }
  const absence = deleted ? `This key was deleted at revision ${deleted}.` : "This key does not exist.";
  const newest = current ? BigInt(current.mod_revision) : deleted;
  return stack(
    card(
      "",
      spread(row(h("h2", {}, code(escapeName(key))), current ? oldestMark(current, signal) : ""), actions),
      changeNotice(key, current, signal, reload),
      current
        ? stack(metadata(current, signal), valueViewer(valueOf(current)))
        : h("p", { class: "notice warn" }, absence),
    ),
    card("History", historyView({ key, current, restore: writable ? restore : undefined }, newest)),
  );
}

/**
 * @param {string} id
 * @param {AbortSignal} signal
 */
function leaseStatus(id, signal) {
  const remaining = h("span");
  repeat(signal, LEASE_REFRESH_MILLIS, async () => {
    const status = await query("leases", { text: btoa(hexId(id)) }).then(
      ({ leases: [lease] }) => (lease ? ["expires in ", countdown(lease.ttl)] : ["has ended"]),
      () => ["remaining time unknown"],
    );
    patch(remaining, h("span", {}, ...status));
  });
  return row(leaseLink(id), remaining);
}

/**
 * @param {KeyValue} version
 * @param {AbortSignal} signal
 */
function metadata(version, signal) {
  const facts = {
    "Mod revision": version.mod_revision,
    "Create revision": version.create_revision,
    Version: version.version,
    "Value size": size(valueOf(version).length),
    Lease: version.lease ? leaseStatus(version.lease, signal) : "None",
  };
  return h(
    "dl",
    { class: "row" },
    ...Object.entries(facts).map(([name, fact]) => h("div", {}, h("dt", {}, name), h("dd", {}, fact))),
  );
}
