// Reads, and writes that are guarded by the key's modification revision.
/** @import { Bytes } from "./bytes.js" */
import { call, needsLogin, RequestError } from "./api.js";
import { size } from "./format.js";

/**
 * @typedef {{key: string, value?: string, create_revision: string, mod_revision: string, version: string,
 *   lease?: string}} KeyValue
 */

const TOO_LARGE = /request is too large|received message larger than max/;
const CONTENT_TOO_LARGE = 413;

/** The writes whose outcome is unknown, as expected revision and key. @type {Set<string>} */
const unanswered = new Set();

export class ConflictError extends Error {
  /**
   * @param {KeyValue | undefined} current
   * @param {boolean} isRetry whether an earlier attempt had no response
   */
  constructor(current, isRetry) {
    const change = current ? `written at revision ${current.mod_revision}` : "deleted";
    const outcome = isRetry ? "Your earlier attempt may have been applied." : "Your change was not applied.";
    super(`Conflict: the key was ${change}. ${outcome}`);
    this.current = current;
  }
}

/**
 * Returns nothing if the write may have been applied.
 * @param {RequestError} error
 * @param {Bytes} value
 */
function explainRefusal({ message, status, refused }, value) {
  const tooLarge = `Not saved: the value has ${size(value.length)}, which is more than`;
  if (TOO_LARGE.test(message)) return `${tooLarge} the member's --max-request-bytes allows.`;
  if (status === CONTENT_TOO_LARGE) return `${tooLarge} a proxy in front of the member allows.`;
  if (needsLogin(message)) return "Your session had expired, so the change was not applied. Try again.";
  return refused || message.endsWith("no leader") ? message : undefined;
}

/** @param {KeyValue | undefined} version */
export function valueOf(version) {
  return atob(version?.value ?? "");
}

/**
 * Reads the member's local state, which needs no quorum.
 * @param {Bytes} key
 * @returns {Promise<KeyValue | undefined>}
 */
export async function get(key, revision = 0n) {
  const response = await call("v3/kv/range", { key: btoa(key), revision: String(revision), serializable: true });
  return response.kvs?.[0];
}

/**
 * Writes a value and keeps the key's lease, or deletes the key. It also succeeds if the key already is as requested,
 * because a response can be lost, and the user or the browser then repeats the request.
 * @param {Bytes} key
 * @param {Bytes | undefined} value undefined to delete the key
 * @param {KeyValue | undefined} expected undefined if the key must not exist
 * @returns {Promise<KeyValue | undefined>} the stored version
 */
export async function write(key, value, expected) {
  const name = { key: btoa(key) };
  const mod_revision = expected?.mod_revision ?? "0";
  const attempt = `${mod_revision} ${key}`;
  const change =
    value === undefined
      ? { request_delete_range: name }
      : { request_put: { ...name, value: btoa(value), ignore_lease: !!expected } };
  const { succeeded, responses } = await call("v3/kv/txn", {
    compare: [{ ...name, target: "MOD", result: "EQUAL", mod_revision }],
    success: [change, { request_range: { ...name, keys_only: true } }],
    failure: [{ request_range: name }],
  }).catch((cause) => {
    if (!(cause instanceof RequestError)) throw cause;
    const refusal = explainRefusal(cause, value ?? "");
    if (refusal) throw new Error(refusal, { cause });
    unanswered.add(attempt);
    throw new Error(`The change may have been applied. ${cause.message}`, { cause });
  });
  /** @type {KeyValue | undefined} */
  const stored = responses.at(-1).response_range.kvs?.[0];
  const isRetry = unanswered.delete(attempt);
  if (!succeeded && (stored && valueOf(stored)) !== value) throw new ConflictError(stored, isRetry);
  return stored && { ...stored, value: btoa(value ?? "") };
}
