// The clients of a lock or an election name their keys after their leases, under one prefix. This file calls such a
// prefix a queue. Ordinary registrations look the same, so only the keys' ages are known, and not who holds a lock.
/** @import { Bytes } from "../lib/bytes.js" */
import { query } from "../lib/api.js";

/**
 * @typedef {{keys: string, bytes: string, bytesExact: boolean}} Size
 * @typedef {Size & {name: string, isPrefix: boolean, createRevision: string, lease: string}} TreeChild
 * @typedef {{children: TreeChild[], next?: string}} Page
 */

/** A longer queue stays in the order of its names and has no known oldest key, because it would have to be loaded whole. */
const MAX_QUEUE_KEYS = 1000;

/**
 * A page of a prefix's children, by name. The keys of a queue stay together, oldest first.
 * `oldest` has the result of {@link findOldest} for each queue that is short enough.
 * @param {Bytes} prefix
 * @param {Bytes} delimiter
 * @param {Bytes} from
 * @returns {Promise<Page & {oldest: Map<Bytes, string[]>}>}
 */
export async function listChildren(prefix, delimiter, from) {
  const page = await readPage(prefix, delimiter, from);
  /** @type {Map<Bytes, string[]>} */
  const oldest = new Map();
  for (const queue of new Set(page.children.map(queueOf).filter(Boolean))) {
    const hasFolder = page.children.some(({ name, isPrefix }) => isPrefix && atob(name).startsWith(queue));
    const isOnPage = queue.startsWith(prefix) && from <= queue && !hasFolder;
    const names = isOnPage ? oldestOn(page, queue) : await findOldest(queue);
    if (names) oldest.set(queue, names);
  }
  /** @param {TreeChild} child */
  const placeOf = (child) => (oldest.has(queueOf(child)) ? queueOf(child) : atob(child.name));
  page.children.sort((a, b) => (placeOf(a) === placeOf(b) ? byAge(a, b) : placeOf(a) < placeOf(b) ? -1 : 1));
  return { ...page, oldest };
}

/**
 * The names, in base64, of the queue's keys that have no older key under its prefix. Nested keys count, because etcd's
 * locks wait for them too. Undefined if the prefix has too many keys.
 * @param {Bytes} queue
 */
export async function findOldest(queue) {
  return oldestOn(await readPage(queue, "", "", [queue]), queue);
}

/**
 * @param {Page} page
 * @param {Bytes} queue
 */
function oldestOn(page, queue) {
  if (continuesIn(queue, page)) return undefined;
  const keys = page.children.filter(({ name }) => atob(name).startsWith(queue)).sort(byAge);
  return keys.filter((key) => queueOf(key) === queue && byAge(key, keys[0]) === 0).map(({ name }) => name);
}

/**
 * Reads on while the page ends within one of its queues.
 * @param {Bytes} prefix
 * @param {Bytes} delimiter
 * @param {Bytes} from
 * @param {Bytes[]} knownQueues count even before the page has one of their keys
 */
async function readPage(prefix, delimiter, from, knownQueues = []) {
  /** @type {(from: string | undefined) => Promise<Page>} */
  const list = (from) => query("children", { prefix: btoa(prefix), delimiter: btoa(delimiter), from });
  const first = await list(btoa(from));
  let page = first;
  while ([...knownQueues, ...page.children.map(queueOf)].some((queue) => queue && continuesIn(queue, page))) {
    if (page.children.length >= MAX_QUEUE_KEYS) return first;
    const { children, next } = await list(page.next);
    page = { children: [...page.children, ...children], next };
  }
  return page;
}

/** @type {(queue: Bytes, page: Page) => boolean} */
const continuesIn = (queue, { next = "" }) => atob(next).startsWith(queue);

/** @type {(a: TreeChild, b: TreeChild) => number} */
const byAge = (a, b) => Number(BigInt(a.createRevision) - BigInt(b.createRevision));

/**
 * The prefix of the key's queue; empty if the key is not named after its lease.
 * @param {{name: string, lease?: string}} key
 */
export function queueOf({ name, lease = "0" }) {
  const [key, id] = [atob(name), BigInt(lease).toString(16)];
  return lease !== "0" && key.endsWith(`/${id}`) ? key.slice(0, -id.length) : "";
}

/**
 * Like {@link queueOf}, for a key whose lease is not known yet.
 * @param {string} name in base64
 */
export async function findQueue(name) {
  if (!/\/-?[0-9a-f]{1,16}$/.test(atob(name))) return "";
  /** @type {Page} */
  const { children } = await query("children", { prefix: name });
  return children[0]?.name === name ? queueOf(children[0]) : "";
}
