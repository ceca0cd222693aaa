// Marks the oldest key of a queue, which holds the lock if the queue is one.
/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
import { escapeName } from "../lib/bytes.js";
import { badge, h } from "../ui/dom.js";
import { patch } from "../ui/patch.js";
import { repeat } from "../ui/states.js";
import { findOldest, queueOf } from "./children.js";

export const OLDEST_CHECK_MILLIS = 2000;

/** @param {Bytes} queue */
export function oldestBadge(queue) {
  const mark = badge("Oldest", "accent");
  mark.title = `You can read no older key under ${escapeName(queue)}`;
  return mark;
}

/**
 * Makes the slot show whether the key is the oldest.
 * @param {HTMLElement} slot
 * @param {string} name in base64
 * @param {Bytes} queue
 * @param {string[] | undefined} oldest
 */
export function markIfOldest(slot, name, queue, oldest) {
  patch(slot, h("span", {}, oldest?.includes(name) ? oldestBadge(queue) : ""));
}

/**
 * A mark that follows the key's queue. It is empty after a failed check.
 * @param {KeyValue} version
 * @param {AbortSignal} signal
 */
export function oldestMark({ key: name, lease }, signal) {
  const queue = queueOf({ name, lease });
  if (!queue) return "";
  const slot = h("span");
  repeat(signal, OLDEST_CHECK_MILLIS, async () => {
    markIfOldest(slot, name, queue, await findOldest(queue).catch(() => undefined));
  });
  return slot;
}
