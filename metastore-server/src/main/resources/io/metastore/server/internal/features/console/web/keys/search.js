/** @import { Bytes } from "../lib/bytes.js" */
import { query } from "../lib/api.js";
import { escapeName } from "../lib/bytes.js";
import { count, keyCount } from "../lib/format.js";
import { button, code, h, spread, stack } from "../ui/dom.js";
import { errorNotice, repeat } from "../ui/states.js";
import { onWrite } from "./writes.js";

/** The search pauses after this many further matches. */
const BATCH_MATCHES = 100;
const RECHECK_MILLIS = 2000;
/** The member's limits for one query. */
const MAX_RECHECKED = { keys: 100, characters: 60_000 };

/**
 * Searches key names in short requests, so the member's work stops when the page stops asking.
 * Matches that are on the screen disappear when they are deleted or, in a search for deleted keys, recreated.
 * @param {{prefix: Bytes, text: Bytes, deleted: boolean}} wanted
 * @param {(key: Bytes) => void} onSelect
 * @param {AbortSignal} signal
 */
export function searchResults({ prefix, text, deleted }, onSelect, signal) {
  const list = h("ul", { class: "matches", "aria-label": "Matches" });
  const progress = h("span", { class: "muted", role: "status" }, "Searching…");
  const problem = h("div");
  const toggle = button("Stop", () => (running.signal.aborted ? search() : running.abort()));
  let running = new AbortController();
  let scanned = 0;
  let from = "";
  let lastState = "";

  /** @param {Bytes} key */
  function match(key) {
    const item = button("", () => {
      list.querySelector("[aria-pressed]")?.removeAttribute("aria-pressed");
      item.ariaPressed = "true";
      onSelect(key);
    });
    item.value = btoa(key);
    item.append(code(escapeName(key)));
    return h("li", {}, item);
  }

  async function recheck() {
    const { top, bottom } = list.getBoundingClientRect();
    let characters = 0;
    const items = Array.from(list.querySelectorAll("button"))
      .filter((item) => item.getBoundingClientRect().bottom > top && item.getBoundingClientRect().top < bottom)
      .filter((item, i) => i < MAX_RECHECKED.keys && (characters += item.value.length) < MAX_RECHECKED.characters);
    if (!items.length) return;
    /** @type {boolean[]} A failed check changes nothing, and the next one follows soon. */
    const exist = await query("exist", { keys: items.map((item) => item.value).join() }).catch(() => []);
    items.forEach((item, i) => exist[i] === deleted && item.parentElement?.remove());
    report(lastState);
  }

  /** @param {string} state */
  function report(state) {
    lastState = state;
    progress.textContent = `${state}: ${count(list.childElementCount)} found in ${keyCount(scanned)}`;
  }

  async function search() {
    const current = (running = new AbortController());
    current.signal.addEventListener("abort", () => {
      toggle.textContent = "Continue";
      report("Paused");
    });
    toggle.textContent = "Stop";
    problem.replaceChildren();
    const enough = list.childElementCount + BATCH_MATCHES;
    try {
      while (list.childElementCount < enough) {
        report("Searching");
        /** @type {{keys: string[], scanned: number, next?: string}} */
        const page = await query(deleted ? "search-deleted" : "search", {
          prefix: btoa(prefix),
          text: btoa(text),
          from,
        });
        if (current.signal.aborted || signal.aborted) return;
        list.append(...page.keys.map((key) => match(atob(key))));
        scanned += page.scanned;
        if (!page.next) {
          toggle.remove();
          report("Done");
          return;
        }
        from = page.next;
      }
    } catch (error) {
      if (!current.signal.aborted) problem.replaceChildren(errorNotice(error));
    }
    current.abort();
  }

  search();
  repeat(signal, RECHECK_MILLIS, recheck);
  onWrite(signal, recheck);
  return stack(spread(progress, toggle), problem, list);
}
