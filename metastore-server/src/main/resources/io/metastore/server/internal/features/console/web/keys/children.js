/** @import { Bytes } from "../lib/bytes.js" */
import { query } from "../lib/api.js";

/**
 * @typedef {{keys: string, bytes: string, bytesExact: boolean}} Size
 * @typedef {Size & {name: string, isPrefix: boolean, createRevision: string, lease: string}} TreeChild
 * @typedef {{children: TreeChild[], next?: string, isQueue?: boolean}} Children
 */

/** A longer queue stays in the order of its names, because it would have to be loaded whole. */
const MAX_QUEUE_KEYS = 1000;

/**
 * A page of a prefix's children, by name. A lock or an election comes on one page, which begins with its queue, oldest
 * first, because the oldest is the holder.
 * @param {Bytes} prefix
 * @param {Bytes} delimiter
 * @param {Bytes} from
 * @returns {Promise<Children>}
 */
export async function listChildren(prefix, delimiter, from) {
  /** @type {(from: string) => Promise<Children>} */
  const list = (from) => query("children", { prefix: btoa(prefix), delimiter: btoa(delimiter), from });
  const first = await list(btoa(from));
  if (from || !first.children.some(isQueued)) return first;
  const all = [...first.children];
  for (let { next } = first; next;) {
    if (all.length >= MAX_QUEUE_KEYS) return first;
    const page = await list(next);
    all.push(...page.children);
    next = page.next;
  }
  const queue = all.filter(isQueued).sort((a, b) => Number(BigInt(a.createRevision) - BigInt(b.createRevision)));
  return { children: [...queue, ...all.filter((child) => !isQueued(child))], isQueue: queue.length > 1 };
}

/** Clients name the key of a lock's holder or waiter after its lease. @param {TreeChild} child */
const isQueued = ({ name, lease }) => lease !== "0" && atob(name).endsWith(`/${BigInt(lease).toString(16)}`);
