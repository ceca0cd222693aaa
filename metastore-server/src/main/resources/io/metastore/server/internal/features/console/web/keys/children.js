/** @import { Bytes } from "../lib/bytes.js" */
import { query } from "../lib/api.js";

/**
 * @typedef {{keys: string, bytes: string, bytesExact: boolean}} Size
 * @typedef {Size & {name: string, isPrefix: boolean, createRevision: string, lease: string}} TreeChild
 * @typedef {{children: TreeChild[], next?: string}} Page
 */

/** A longer queue stays in the order of its names and has no known holder, because it would have to be loaded whole. */
const MAX_QUEUE_KEYS = 1000;

/**
 * A page of a prefix's children, by name. The keys of a lock or an election stay together, oldest first.
 * `holders` has the name of the oldest key of each.
 * @param {Bytes} prefix
 * @param {Bytes} delimiter
 * @param {Bytes} from
 * @returns {Promise<Page & {holders: string[]}>}
 */
export async function listChildren(prefix, delimiter, from) {
  const page = await readPage(prefix, delimiter, from);
  /** @type {Map<Bytes, string>} */
  const holders = new Map();
  for (const lock of new Set(page.children.map(lockOf).filter(Boolean))) {
    const hasWholeQueue = lock.startsWith(prefix) && from <= lock && ["", "/"].includes(delimiter);
    const whole = hasWholeQueue ? page : await readPage(lock, "/", "");
    const [oldest] = whole.children.filter((child) => lockOf(child) === lock).sort(byAge);
    if (oldest && !continuesIn(lock, whole)) holders.set(lock, oldest.name);
  }
  /** @param {TreeChild} child */
  const placeOf = (child) => (holders.has(lockOf(child)) ? lockOf(child) : atob(child.name));
  page.children.sort((a, b) => (placeOf(a) === placeOf(b) ? byAge(a, b) : placeOf(a) < placeOf(b) ? -1 : 1));
  return { ...page, holders: [...holders.values()] };
}

/**
 * Reads on while the page ends within one of its locks.
 * @param {Bytes} prefix
 * @param {Bytes} delimiter
 * @param {Bytes} from
 */
async function readPage(prefix, delimiter, from) {
  /** @type {(from: string | undefined) => Promise<Page>} */
  const list = (from) => query("children", { prefix: btoa(prefix), delimiter: btoa(delimiter), from });
  const first = await list(btoa(from));
  let page = first;
  while (page.children.map(lockOf).some((lock) => lock && continuesIn(lock, page))) {
    if (page.children.length >= MAX_QUEUE_KEYS) return first;
    const { children, next } = await list(page.next);
    page = { children: [...page.children, ...children], next };
  }
  return page;
}

/** @type {(lock: Bytes, page: Page) => boolean} */
const continuesIn = (lock, { next = "" }) => atob(next).startsWith(lock);

/** @type {(a: TreeChild, b: TreeChild) => number} */
const byAge = (a, b) => Number(BigInt(a.createRevision) - BigInt(b.createRevision));

/**
 * The prefix of the lock that the key holds or waits for; empty if there is none. Clients name such a key after its lease.
 * @param {TreeChild} child
 */
function lockOf({ name, lease }) {
  const [key, id] = [atob(name), BigInt(lease).toString(16)];
  return lease !== "0" && key.endsWith(`/${id}`) ? key.slice(0, -id.length) : "";
}
