/** @import { Session } from "../lib/api.js" */
import { prefixRange, unescapeBytes } from "../lib/bytes.js";
import { card, choices, field, h, stack } from "../ui/dom.js";
import { form, placeholder, submitNow } from "../ui/states.js";
import { EventLog } from "../watch/event-log.js";

/** @typedef {{user: string, query: string, first: bigint, scroll: number, log?: EventLog}} Watch */

/**
 * The latest watch, which keeps running while another page is open. Its log ends with the login, and the same user
 * reads it again from its first revision.
 * @type {Watch | undefined}
 */
let latest;

export function discardWatchLog() {
  latest?.log?.stop();
  delete latest?.log;
}

export const isWatching = () => !!latest?.log?.isRunning;

/**
 * @param {URLSearchParams} query
 * @param {bigint} first
 */
function readAgain(query, first) {
  discardWatchLog();
  history.replaceState(null, "", "#watch"); // so that the URL changes
  location.replace(`#watch?${new URLSearchParams({ ...Object.fromEntries(query), from: String(first) })}`);
}

/** Lets a reload read the same events again. */
function saveInHistory() {
  if (latest) history.replaceState({ first: latest.first }, "", `#watch?${latest.query}`);
}

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} requested `key` or `prefix`, and optionally `from`
 * @param {Session} session
 */
export function watchPage(signal, requested, { user }) {
  if (latest?.user !== user) {
    discardWatchLog();
    latest = undefined;
  }
  const parameters = requested.size ? requested : new URLSearchParams(latest?.query);
  const previous = latest?.query === String(parameters) ? latest : undefined;
  const name = parameters.get("key") ?? parameters.get("prefix");
  const key = h("input", { value: name ?? "", placeholder: "All keys", size: 32 });
  const revision = h("input", { inputmode: "numeric", placeholder: "Now", size: 12 });
  revision.value = parameters.get("from") ?? "";
  const output = card("", placeholder("Start a watch to see changes as they happen."));
  let byPrefix = true;
  /** @type {bigint} Where the next watch begins if the form names no revision; 0 for the next change. */
  let first = previous?.first ?? history.state?.first ?? 0n;
  const scope = choices(["Prefix", "Exact key"], parameters.has("key") ? "Exact key" : "Prefix", (choice) => {
    byPrefix = choice === "Prefix";
  });

  function start() {
    const bytes = unescapeBytes(key.value);
    const range = byPrefix || !bytes ? prefixRange(bytes) : { key: btoa(bytes) };
    if (!/^\s*[0-9]{0,18}\s*$/.test(revision.value)) throw new Error("A revision has up to 18 decimal digits.");
    const from = BigInt(revision.value);
    const query = new URLSearchParams({ [byPrefix ? "prefix" : "key"]: key.value });
    if (from) query.set("from", String(from));
    discardWatchLog();
    /** @type {Watch} */
    const watch = (latest = { user, query: String(query), first: from || first, scroll: 0 });
    watch.log = new EventLog(range, watch.first, {
      keepsAll: from > 0,
      onStart(revision) {
        watch.first = revision;
        if (location.hash === `#watch?${watch.query}`) saveInHistory();
      },
      readAgain: () => readAgain(query, watch.first),
    });
    saveInHistory();
    output.replaceChildren(watch.log.element);
    watch.log.follow();
  }

  const controls = form(
    "row",
    start,
    field("Key", key),
    scope,
    field("From revision", revision),
    h("button", { class: "primary" }, "Start"),
  );
  addEventListener("scroll", () => latest && (latest.scroll = scrollY), { signal });
  if (previous?.log) {
    const { log, scroll } = previous;
    saveInHistory();
    output.replaceChildren(log.element);
    requestAnimationFrame(() => scrollTo(0, scroll));
  } else if (name !== null) {
    submitNow(controls);
  }
  first = 0n;
  return stack(controls, output);
}
