import { prefixRange, unescapeBytes } from "../lib/bytes.js";
import { card, choices, field, h, stack } from "../ui/dom.js";
import { form, placeholder } from "../ui/states.js";
import { EventLog } from "../watch/event-log.js";

/** @typedef {{query: string, log: EventLog, scroll: number}} Watch */

/**
 * The latest watch. It outlives its page, and resumes when the user comes back.
 * @type {Watch | undefined}
 */
let latest;

export function forgetWatch() {
  latest = undefined;
}

/**
 * @param {URLSearchParams} query
 * @param {bigint} first
 */
function readAgain(query, first) {
  forgetWatch();
  history.replaceState(null, "", "#watch"); // so that the URL changes
  location.replace(`#watch?${new URLSearchParams({ ...Object.fromEntries(query), from: String(first) })}`);
}

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} requested `key` or `prefix`, and optionally `from`
 */
export function watchPage(signal, requested) {
  const parameters = requested.size ? requested : new URLSearchParams(latest?.query);
  const name = parameters.get("key") ?? parameters.get("prefix");
  const key = h("input", { value: name ?? "", placeholder: "All keys", size: 32 });
  const revision = h("input", { pattern: "[0-9]{1,18}", inputmode: "numeric", placeholder: "Now", size: 12 });
  revision.value = parameters.get("from") ?? "";
  const output = card("", placeholder("Start a watch to see changes as they happen."));
  let byPrefix = true;
  let running = new AbortController();
  const scope = choices(["Prefix", "Exact key"], parameters.has("key") ? "Exact key" : "Prefix", (choice) => {
    byPrefix = choice === "Prefix";
  });

  /** @param {Watch} watch */
  function show(watch) {
    latest = watch;
    history.replaceState(null, "", `#watch?${watch.query}`);
    running.abort();
    running = new AbortController();
    output.replaceChildren(watch.log.element);
    watch.log.follow(AbortSignal.any([signal, running.signal]));
  }

  function start(first = 0n) {
    const bytes = unescapeBytes(key.value);
    const range = byPrefix || !bytes ? prefixRange(bytes) : { key: btoa(bytes) };
    const from = BigInt(revision.value);
    const query = new URLSearchParams({ [byPrefix ? "prefix" : "key"]: key.value });
    if (from) query.set("from", String(from));
    const log = new EventLog(range, from || first, {
      keepsAll: from > 0,
      // A reload reads the same events again.
      onStart: (first) => history.replaceState({ first }, ""),
      readAgain: (first) => readAgain(query, first),
    });
    show({ query: String(query), log, scroll: 0 });
  }

  /** @param {Watch} watch */
  function resume(watch) {
    const { scroll } = watch;
    show(watch);
    requestAnimationFrame(() => scrollTo(0, scroll));
  }

  addEventListener("scroll", () => latest && (latest.scroll = scrollY), { signal });
  if (latest?.query === String(parameters)) resume(latest);
  else if (name !== null) start(history.state?.first);
  return stack(
    form(
      "row",
      () => start(),
      field("Key", key),
      scope,
      field("From revision", revision),
      h("button", { class: "primary" }, "Start"),
    ),
    output,
  );
}
