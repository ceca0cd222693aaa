/** @import { Child } from "../ui/dom.js" */
import { keyLink } from "../keys/link.js";
import { query } from "../lib/api.js";
import { duration, hexId } from "../lib/format.js";
import { saveInHistory } from "../lib/history.js";
import { countdown } from "../ui/countdown.js";
import { button, card, code, field, h, row, stack, table } from "../ui/dom.js";
import { pager } from "../ui/pager.js";
import { form, load, placeholder, poll, submitNow } from "../ui/states.js";

/** @typedef {{id: string, ttl: string, grantedTtl: string, keys: number, moreKeys: boolean}} Lease */

const REFRESH_MILLIS = 3000;

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} parameters `id` is the search text
 */
export function leasesPage(signal, parameters) {
  const text = h("input", {
    type: "search",
    value: parameters.get("id") ?? "",
    placeholder: "Hex digits, or a decimal ID",
    size: 24,
  });
  const list = h("div");
  const detail = h("div", { tabindex: -1 });
  let listing = new AbortController();
  let selection = new AbortController();

  /** @param {string} id */
  function select(id) {
    selection.abort();
    selection = new AbortController();
    detail.replaceChildren(leaseKeys(id, AbortSignal.any([signal, selection.signal])));
    detail.focus();
  }

  function search() {
    const wanted = text.value.trim();
    const patterns = hexPatterns(wanted);
    saveInHistory(wanted ? `#leases?id=${wanted}` : "#leases");
    listing.abort();
    listing = new AbortController();
    list.replaceChildren(leaseList(patterns, select, AbortSignal.any([signal, listing.signal])));
    selection.abort();
    selection = new AbortController();
    const shown = AbortSignal.any([signal, selection.signal]);
    const isWholeId = patterns.every((digits) => digits.length === 16);
    detail.replaceChildren(isWholeId ? load(() => keysOfAny(patterns, shown)) : "");
  }

  const controls = form("row", search, field("Lease ID", text), h("button", {}, "Search"));
  submitNow(controls);
  return stack(controls, list, detail);
}

/**
 * The hex digits to search for, in each reading of the text: as a decimal ID, as the negative hex ID that etcdctl prints,
 * and last as a part of a hex ID.
 * @param {string} text
 */
function hexPatterns(text) {
  const ids = [];
  if (/^-?[1-9][0-9]*$/.test(text)) ids.push(BigInt(text));
  if (/^-[0-9a-f]{1,16}$/i.test(text)) ids.push(-BigInt(`0x${text.slice(1)}`));
  const whole = ids.filter((id) => id >= -(2n ** 63n) && id < 2n ** 64n).map((id) => hexId(String(id)));
  const part = /^(?:0x)?([0-9a-f]{0,16})$/i.exec(text)?.slice(1) ?? [];
  const patterns = [...new Set(whole), ...part];
  if (!patterns.length) throw new Error("A lease ID has up to 16 hex digits, or is a 64-bit decimal number.");
  return patterns;
}

/**
 * The keys of each lease that has some.
 * @param {string[]} hexIds
 * @param {AbortSignal} signal
 */
async function keysOfAny(hexIds, signal) {
  const ids = hexIds.map((digits) => String(BigInt.asIntN(64, BigInt(`0x${digits}`))));
  const pages = await Promise.all(ids.map((id) => query("lease-keys", { id })));
  return stack(...ids.filter((_, i) => pages[i].keys.length).map((id) => leaseKeys(id, signal)));
}

/**
 * @param {string[]} patterns the last one is paged; the others match one lease at most, which the first page shows
 * @param {string | undefined} from
 * @returns {Promise<{leases: Lease[], next?: string}>}
 */
async function findLeases(patterns, from) {
  /** @type {{leases: Lease[], next?: string}[]} */
  const pages = await Promise.all(
    patterns.slice(from ? -1 : 0).map((digits) => query("leases", { from, text: btoa(digits) })),
  );
  const byId = new Map(pages.flatMap(({ leases }) => leases).map((lease) => [lease.id, lease]));
  return { leases: [...byId.values()], next: pages.at(-1)?.next };
}

/**
 * @param {string[]} patterns
 * @param {(id: string) => void} select
 * @param {AbortSignal} signal
 */
function leaseList(patterns, select, signal) {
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
      const { leases, next } = await findLeases(patterns, from);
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
  const list = pager((from, controls, leaving) =>
    poll(AbortSignal.any([signal, leaving]), REFRESH_MILLIS, async () => {
      /** @type {{keys: string[], next?: string}} */
      const { keys, next } = await query("lease-keys", { id, from });
      const rows = keys.map((key) => [keyLink(atob(key))]);
      return stack(rows.length ? table(["Key"], rows) : placeholder("No keys to show."), controls(next));
    }),
  );
  return card(`Keys of lease ${hexId(id)}`, list);
}
