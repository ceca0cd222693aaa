/** @import { Child } from "../ui/dom.js" */
import { keyLink } from "../keys/link.js";
import { query } from "../lib/api.js";
import { duration, hexId } from "../lib/format.js";
import { countdown } from "../ui/countdown.js";
import { button, card, code, field, h, row, stack, table } from "../ui/dom.js";
import { pager } from "../ui/pager.js";
import { form, placeholder, poll } from "../ui/states.js";

/** @typedef {{id: string, ttl: string, grantedTtl: string, keys: number, moreKeys: boolean}} Lease */

const REFRESH_MILLIS = 3000;

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} parameters `id`, in hex, selects a lease
 */
export function leasesPage(signal, parameters) {
  const text = h("input", {
    type: "search",
    value: parameters.get("id") ?? "",
    placeholder: "Part of the hex ID",
    size: 24,
  });
  const list = h("div");
  const detail = h("div", { tabindex: -1 });
  let listing = new AbortController();
  let selection = new AbortController();

  /** @param {string} id */
  function showKeys(id) {
    selection.abort();
    selection = new AbortController();
    detail.replaceChildren(
      card(`Keys of lease ${hexId(id)}`, leaseKeys(id, AbortSignal.any([signal, selection.signal]))),
    );
  }

  /** @param {string} id */
  function select(id) {
    showKeys(id);
    detail.focus();
  }

  function search() {
    const digits = text.value.trim().replace(/^0x/, "");
    if (!/^[0-9a-f]{0,16}$/i.test(digits)) throw new Error("A lease ID has up to 16 hex digits.");
    history.replaceState(null, "", digits ? `#leases?id=${digits}` : "#leases");
    listing.abort();
    listing = new AbortController();
    list.replaceChildren(leaseList(digits, select, AbortSignal.any([signal, listing.signal])));
    selection.abort();
    detail.replaceChildren();
    if (digits.length === 16) showKeys(String(BigInt.asIntN(64, BigInt(`0x${digits}`))));
  }

  search();
  return stack(form("row", search, field("Lease ID", text), h("button", {}, "Search")), list, detail);
}

/**
 * @param {string} digits
 * @param {(id: string) => void} select
 * @param {AbortSignal} signal
 */
function leaseList(digits, select, signal) {
  /** @type {(lease: Lease) => Child[]} */
  const leaseRow = ({ id, ttl, grantedTtl, keys, moreKeys }) => [
    code(hexId(id)),
    row(h("progress", { max: grantedTtl, value: ttl, "aria-hidden": true }), countdown(ttl)),
    duration(Number(grantedTtl)),
    `${keys}${moreKeys ? "+" : ""}`,
    button("Show keys", () => select(id), { value: id, disabled: !keys }),
  ];
  return pager((from, controls, leaving) =>
    poll(AbortSignal.any([signal, leaving]), REFRESH_MILLIS, async () => {
      /** @type {{leases: Lease[], next?: string}} */
      const { leases, next } = await query("leases", { from, text: btoa(digits) });
      const rows = leases.map(leaseRow);
      return card(
        "",
        rows.length
          ? table(["ID", "Expires in", "Granted TTL", "Keys", ""], rows, "unbroken leases")
          : placeholder("No leases to show."),
        controls(next),
      );
    }),
  );
}

/**
 * @param {string} id
 * @param {AbortSignal} signal
 */
function leaseKeys(id, signal) {
  return pager((from, controls, leaving) =>
    poll(AbortSignal.any([signal, leaving]), REFRESH_MILLIS, async () => {
      /** @type {{keys: string[], next?: string}} */
      const { keys, next } = await query("lease-keys", { id, from });
      const rows = keys.map((key) => [keyLink(atob(key))]);
      return stack(rows.length ? table(["Key"], rows) : placeholder("No keys to show."), controls(next));
    }),
  );
}
