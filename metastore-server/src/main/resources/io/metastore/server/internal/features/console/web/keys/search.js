/** @import { Bytes } from "../lib/bytes.js" */
import { query } from "../lib/api.js";
import { escapeName } from "../lib/bytes.js";
import { count, keyCount } from "../lib/format.js";
import { button, code, h, spread, stack } from "../ui/dom.js";
import { setChildren } from "../ui/patch.js";
import { errorNotice, repeat } from "../ui/states.js";
import { findOldest, findQueue } from "./children.js";
import { markIfOldest } from "./oldest.js";
import { onWrite } from "./writes.js";

/**
 * @typedef {object} Match
 * @property {string} name in base64
 * @property {HTMLElement} item
 * @property {HTMLElement} mark
 * @property {boolean} isShown
 * @property {Bytes} [queue] undefined until the match has been in view
 */

/** The search pauses after this many further matches. */
const BATCH_MATCHES = 100;
const RECHECK_MILLIS = 2000;
/** The member's limits for one query. */
const MAX_RECHECKED = { keys: 100, characters: 60_000 };

/**
 * Searches key names in short requests, so the member's work stops when the page stops asking.
 * Matches that are on the screen disappear when they are deleted, and return when they are recreated. A search for
 * deleted keys does the opposite.
 * @param {{prefix: Bytes, text: Bytes, deleted: boolean}} wanted
 * @param {(key: Bytes) => void} onSelect
 * @param {AbortSignal} signal
 */
export function searchResults({ prefix, text, deleted }, onSelect, signal) {
  const list = h("ul", { class: "matches", "aria-label": "Matches" });
  const progress = h("span", { class: "muted", role: "status" }, "Searching…");
  const problem = h("div");
  const toggle = button("Stop", () => (running.signal.aborted ? search() : running.abort()));
  /** @type {Match[]} */
  const matches = [];
  let running = new AbortController();
  let scanned = 0;
  let from = "";
  let lastState = "";

  /** @param {string} name */
  function addMatch(name) {
    const choice = button("", () => {
      for (const { item } of matches) item.firstElementChild?.removeAttribute("aria-pressed");
      choice.ariaPressed = "true";
      onSelect(atob(name));
    });
    const mark = h("span");
    choice.append(code(escapeName(atob(name))), mark);
    matches.push({ name, item: list.appendChild(h("li", {}, choice)), mark, isShown: true });
  }

  /** The matches in the visible part of the list, including those that have disappeared from it. */
  function matchesInView() {
    const { top, bottom } = list.getBoundingClientRect();
    /** @type {Match[]} */
    let inView = [];
    for (const match of matches) {
      const box = match.isShown ? match.item.getBoundingClientRect() : undefined;
      if (box && box.top >= bottom) break;
      if (box && box.bottom <= top) inView = [];
      else inView.push(match);
    }
    return inView;
  }

  async function recheck() {
    for (const unchecked = matchesInView(); unchecked.length && !signal.aborted;) {
      let characters = 0;
      const batch = unchecked
        .slice(0, MAX_RECHECKED.keys)
        .filter(({ name }) => (characters += name.length) < MAX_RECHECKED.characters);
      unchecked.splice(0, batch.length || 1); // A name can exceed the limit by itself.
      /** @type {boolean[] | undefined} A failed check changes nothing, and the next one follows soon. */
      const exist = await query("exist", { keys: batch.map(({ name }) => name).join() }).catch(() => undefined);
      if (!exist) return;
      batch.forEach((match, i) => (match.isShown = exist[i] !== deleted));
      setChildren(
        list,
        matches.filter(({ isShown }) => isShown).map(({ item }) => item),
      );
      report(lastState);
    }
    await markOldest();
  }

  async function markOldest() {
    /** @type {Map<Bytes, string[] | undefined>} */
    const oldest = new Map();
    for (const match of deleted ? [] : matchesInView().filter(({ isShown }) => isShown)) {
      if (signal.aborted) return;
      const queue = (match.queue ??= await findQueue(match.name).catch(() => undefined));
      if (!queue) continue;
      if (!oldest.has(queue)) oldest.set(queue, await findOldest(queue).catch(() => undefined));
      markIfOldest(match.mark, match.name, queue, oldest.get(queue));
    }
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
        page.keys.forEach(addMatch);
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

  search().then(markOldest);
  repeat(signal, RECHECK_MILLIS, recheck);
  onWrite(signal, recheck);
  return stack(spread(progress, toggle), problem, list);
}
