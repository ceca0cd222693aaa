/** @import { Gap, Range, Update, WatchEvent } from "../lib/watch.js" */
import { count } from "../lib/format.js";
import { watch } from "../lib/watch.js";
import { badge, button, h, muted, row, spread, stack, table } from "../ui/dom.js";
import { patch, setChildren } from "../ui/patch.js";
import { errorNotice, warning } from "../ui/states.js";
import { entryRow } from "./row.js";

/** @typedef {WatchEvent | Gap} Entry */

const PAGE_ROWS = 200;
const MAX_ENTRIES = 10_000;
const MAX_CHARACTERS = 64 << 20;

/** @param {Entry} entry */
const sizeOf = (entry) => ("kv" in entry ? entry.kv.key.length + (entry.kv.value?.length ?? 0) : 0);

/**
 * The events of one watch, newest first. A pause holds the view still while events keep arriving, so a compaction
 * cannot take them. A full log drops its oldest events only while it follows the present; otherwise it stops reading.
 */
export class EventLog {
  /** @type {Entry[]} oldest first */
  #entries = [];
  #characters = 0;
  #received = 0;
  #dropped = 0;
  #gaps = 0;
  /** @type {number | undefined} the number of entries when the pause began */
  #pausedAt;
  /** @type {number | undefined} the index after the page's newest entry; undefined on the first page */
  #pageEnd;
  /** @type {Map<Entry, HTMLElement>} */
  #rows = new Map();
  /** @type {Update | {state: "Connecting…" | "Stopped" | "Full", reason?: string}} */
  #status = { state: "Connecting…" };
  #frame = 0;
  #running = new AbortController();
  #controls = stack();
  #table = table(["Revision", "Event", "Key", "Value"], [], "events");
  #range;
  #position;
  #keepsAll;
  #onStart;
  #readAgain;
  #first;
  element;

  /**
   * @param {Range} range
   * @param {bigint} start 0 for future changes only
   * @param {{heading: Node, keepsAll: boolean, onStart: (first: bigint) => void, readAgain: () => void}} options
   */
  constructor(range, start, { heading, keepsAll, onStart, readAgain }) {
    this.element = stack(heading, this.#controls, this.#table);
    this.#range = range;
    this.#position = { next: start };
    this.#first = start;
    this.#keepsAll = keepsAll;
    this.#onStart = onStart;
    this.#readAgain = readAgain;
  }

  get isRunning() {
    return this.#status.state !== "Stopped" && this.#status.state !== "Full";
  }

  get hasEvents() {
    return this.#entries.some((entry) => "kv" in entry);
  }

  /** Reads from the first revision that the log has not seen, until it is full or stopped. */
  async follow() {
    const { signal } = (this.#running = new AbortController());
    this.#status = { state: "Connecting…" };
    this.#render();
    try {
      for await (const { entries = [], ...status } of watch(this.#range, this.#position, signal)) {
        if (!this.#first && this.#position.next) this.#onStart((this.#first = this.#position.next));
        const fits = this.#append(entries);
        this.#status = fits ? status : { state: "Full" };
        cancelAnimationFrame(this.#frame);
        this.#frame = requestAnimationFrame(() => this.#render());
        if (!fits) return;
      }
    } catch (error) {
      this.#status = { state: "Stopped", reason: /** @type {Error} */ (error).message };
      this.#render();
    }
  }

  stop() {
    this.#running.abort();
    this.#status = { state: "Stopped" };
    this.#render();
  }

  /**
   * Returns false if the log is full.
   * @param {Entry[]} entries
   */
  #append(entries) {
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#characters += sizeOf(entry);
      if ("kv" in entry) this.#received++;
      else this.#gaps++;
    }
    const mayDrop = !this.#keepsAll && this.#pausedAt === undefined && this.#pageEnd === undefined;
    let excess = 0;
    while (this.#entries.length - excess > MAX_ENTRIES || this.#characters > MAX_CHARACTERS) {
      if (!mayDrop) return false;
      this.#characters -= sizeOf(this.#entries[excess++]);
    }
    this.#entries.splice(0, excess);
    this.#dropped += excess;
    return true;
  }

  #clearAndContinue() {
    this.#dropped += this.#entries.length;
    this.#entries = [];
    this.#characters = 0;
    this.#pausedAt = this.#pageEnd = undefined;
    this.follow();
  }

  #togglePause() {
    this.#pausedAt = this.#pausedAt === undefined ? this.#entries.length : undefined;
    this.#pageEnd = undefined;
    this.#render();
  }

  get #newest() {
    return this.#pausedAt ?? this.#entries.length;
  }

  /** @param {number} pages negative for older ones */
  #turn(pages) {
    const end = (this.#pageEnd ?? this.#newest) + pages * PAGE_ROWS;
    this.#pageEnd = end < this.#newest ? end : undefined;
    this.#render();
  }

  #render() {
    const end = this.#pageEnd ?? this.#newest;
    const start = Math.max(0, end - PAGE_ROWS);
    const page = this.#entries.slice(start, end).reverse();
    this.#rows = new Map(page.map((entry) => [entry, this.#rows.get(entry) ?? entryRow(entry)]));
    setChildren(this.#table.tBodies[0], [...this.#rows.values()]);
    const paging = row(
      muted(`${count(this.#dropped + start + 1)} to ${count(this.#dropped + end)}`),
      button("Newer", () => this.#turn(1), { disabled: this.#pageEnd === undefined }),
      button("Older", () => this.#turn(-1), { disabled: !start }),
    );
    const pause = button(this.#pausedAt === undefined ? "Pause" : "Resume", () => this.#togglePause());
    const stop = this.isRunning ? button("Stop", () => this.stop()) : "";
    const actions = row(this.#newest > PAGE_ROWS ? paging : "", pause, stop);
    patch(this.#controls, stack(spread(this.#summary(), actions), ...this.#notices()));
  }

  #summary() {
    const { state } = this.#status;
    const held = this.#entries.length - this.#newest;
    const stateBadge =
      (state === "Live" || state === "Polling") && this.#pausedAt !== undefined
        ? badge("Paused", "warn")
        : badge(state, state === "Live" ? "good" : "warn");
    return row(
      h("span", { role: "status" }, stateBadge),
      muted(this.#received ? `${count(this.#received)} received` : "No events yet"),
      held ? badge(`${count(held)} since the pause`, "accent") : "",
      this.#gaps ? badge(`${count(this.#gaps)} ${this.#gaps === 1 ? "gap" : "gaps"}`, "bad") : "",
    );
  }

  #notices() {
    const { state, reason = "" } = this.#status;
    const notices = [];
    if (state === "Stale") notices.push(warning(reason, "Reconnecting…"));
    if (state === "Waiting" || state === "Polling") notices.push(warning(reason));
    if (state === "Stopped") {
      const action = button(reason ? "Retry" : "Continue", () => this.follow());
      notices.push(reason ? errorNotice(reason, action) : warning("You have stopped the watch.", action));
    }
    if (state === "Full") {
      const action = button("Clear and continue", () => this.#clearAndContinue());
      notices.push(warning(`The log is full. The watch continues at revision ${this.#position.next}.`, action));
    }
    if (this.#dropped) {
      const action = button(`Read again from revision ${this.#first}`, () => this.#readAgain());
      notices.push(spread(muted(`The oldest ${count(this.#dropped)} events are no longer in the log.`), action));
    }
    return notices;
  }
}
