// Tells the page on the screen of the user's writes. A dialog can outlive the page that opened it.
/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
import { ConflictError, write } from "../lib/kv.js";

const writes = new EventTarget();

/**
 * @param {AbortSignal} signal
 * @param {(key: Bytes) => void} listener
 */
export function onWrite(signal, listener) {
  writes.addEventListener("write", (event) => listener(/** @type {CustomEvent} */ (event).detail), { signal });
}

/**
 * Like {@link write}. After a conflict the page is out of date too.
 * @param {Bytes} key
 * @param {Bytes | undefined} value
 * @param {KeyValue | undefined} expected
 */
export async function writeAndShow(key, value, expected) {
  const announce = () => writes.dispatchEvent(new CustomEvent("write", { detail: key }));
  const stored = await write(key, value, expected).catch((error) => {
    if (error instanceof ConflictError) announce();
    throw error;
  });
  announce();
  return stored;
}
