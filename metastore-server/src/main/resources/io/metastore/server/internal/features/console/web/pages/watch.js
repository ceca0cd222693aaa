/** @import { Session } from "../lib/api.js" */
import { escapeName, prefixRange, unescapeBytes } from "../lib/bytes.js";
import { saveInHistory } from "../lib/history.js";
import { inherits } from "../lib/owner.js";
import { openDialog } from "../ui/dialog.js";
import { card, choices, code, field, h, muted, stack } from "../ui/dom.js";
import { spaceHint } from "../ui/space-hint.js";
import { form, placeholder, submitNow } from "../ui/states.js";
import { EventLog } from "../watch/event-log.js";

/** @typedef {{query: string, first: bigint, scroll: number, log: EventLog}} Watch */

/** @type {Watch | undefined} The user's latest watch, which keeps running while another page is open. */
let latest;
/** @type {Map<string, {watch: Watch, wasRunning: boolean}>} The watches of ended logins, by user. */
const hidden = new Map();

export const isWatching = () => !!latest?.log.isRunning;

// Only the Watch page has the watch in its URL, from which a reload continues.
addEventListener("beforeunload", (event) => {
  if (isWatching() && !latest?.log.element.isConnected) event.preventDefault();
});

/**
 * Interrupts the watch, and keeps its log for the user's next login.
 * @param {string} user empty if auth was disabled
 */
export function hideWatch(user) {
  if (latest) hidden.set(user, { watch: latest, wasRunning: isWatching() });
  if (isWatching()) latest?.log.stop();
  latest = undefined;
}

/**
 * Continues the user's hidden watch, or else one that the user inherits.
 * @param {Session} session
 */
export function resumeWatch(session) {
  const owner = [session.user, ""].find((each) => hidden.has(each) && inherits(session, each));
  if (owner === undefined) return;
  const { watch, wasRunning } = hidden.get(owner) ?? {};
  if (latest || !watch) return;
  hidden.delete(owner);
  latest = watch;
  if (wasRunning) watch.log.follow();
}

/**
 * Discards the log, with the user's consent if it has events.
 * @param {() => void} startNext
 */
function replaceLog(startNext) {
  async function replace() {
    latest?.log.stop();
    latest = undefined;
    startNext();
  }
  if (!latest?.log.hasEvents) return void replace();
  openDialog(
    { title: "Replace the log?", action: "Replace", submit: replace },
    muted("This discards the events in the log. If they have been compacted, you cannot read them again."),
  );
}

/** @param {Watch} watch */
function readAgain({ query, first }) {
  const parameters = new URLSearchParams(query);
  parameters.set("from", String(first));
  saveInHistory("#watch"); // so that the URL changes
  location.replace(`#watch?${parameters}`);
}

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} requested `key` or `prefix`, and optionally `from`
 * @param {Session} session
 */
export function watchPage(signal, requested, { readable }) {
  const parameters = requested.size ? requested : new URLSearchParams(latest?.query);
  const name = parameters.get("key") ?? parameters.get("prefix");
  const key = h("input", { value: name ?? escapeName(atob(readable?.key ?? "")), size: 32 });
  const revision = h("input", { inputmode: "numeric", placeholder: "Now", size: 12 });
  revision.value = parameters.get("from") ?? "";
  const output = card("", placeholder("Start a watch to see changes as they happen."));
  let byPrefix = name === null ? (readable?.isPrefix ?? true) : !parameters.has("key");
  /** @type {bigint} Where the next watch begins if the form names no revision; 0 for the next change. */
  let earlierFirst = history.state?.first ?? 0n;
  const scope = choices(["Prefix", "Exact key"], byPrefix ? "Prefix" : "Exact key", (choice) => {
    byPrefix = choice === "Prefix";
    key.placeholder = byPrefix ? "All keys" : "";
  });

  /** Shows the log, and lets a reload read the same events again. @param {Watch} watch */
  function show({ query, first, log }) {
    saveInHistory(`#watch?${query}`, first);
    output.replaceChildren(log.element);
  }

  function start() {
    const bytes = unescapeBytes(key.value);
    if (!byPrefix && !bytes) throw new Error("Enter a key, or choose Prefix to watch all keys.");
    const range = byPrefix ? prefixRange(bytes) : { key: btoa(bytes) };
    const subject = bytes ? [byPrefix ? "Prefix " : "Key ", code(escapeName(bytes))] : ["All keys"];
    const heading = stack(h("h2", {}, ...subject), spaceHint("Key", key.value));
    if (!/^\s*[0-9]{0,18}\s*$/.test(revision.value)) throw new Error("A revision has up to 18 decimal digits.");
    const from = BigInt(revision.value);
    const query = new URLSearchParams({ [byPrefix ? "prefix" : "key"]: key.value });
    if (from) query.set("from", String(from));
    const first = from || earlierFirst;
    replaceLog(() => {
      const log = new EventLog(range, first, {
        heading,
        keepsAll: from > 0,
        onStart(revision) {
          watch.first = revision;
          if (location.hash === `#watch?${query}`) saveInHistory(location.hash, revision);
        },
        readAgain: () => replaceLog(() => readAgain(watch)),
      });
      /** @type {Watch} */
      const watch = (latest = { query: String(query), first, scroll: 0, log });
      show(watch);
      log.follow();
    });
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
  if (latest) show(latest);
  if (latest?.query === String(parameters)) {
    const { scroll } = latest;
    requestAnimationFrame(() => scrollTo(0, scroll));
  } else if (name !== null) {
    submitNow(controls);
  }
  earlierFirst = 0n;
  return stack(controls, output);
}
