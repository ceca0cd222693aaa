/** @import { KeyValue } from "./kv.js" */
import { call, needsLogin, noResponse, post, query, RequestError, sleep } from "./api.js";
import { explainMissing, skipsIn } from "./skips.js";
import { claimStreamSlot } from "./stream-slot.js";

/**
 * @typedef {{key: string, range_end?: string}} Range
 * @typedef {{type?: "DELETE", kv: KeyValue}} WatchEvent
 * @typedef {{explanation: string}} Gap Compacted or skipped revisions, whose events are unknown.
 * @typedef {{state: "Live" | "Polling" | "Waiting" | "Stale", reason?: string, entries?: (WatchEvent | Gap)[]}} Update
 * @typedef {{next: bigint}} Position The first revision that has not been seen; 0 for the next change.
 */

/** The member sends a heartbeat every second. */
const SILENCE_MILLIS = 5000;
const RECONNECT_MILLIS = 1000;
const TOO_MANY_REQUESTS = 429;

/** @type {Update} */
const NO_LEADER = { state: "Stale", reason: "The member has no leader." };
/** @type {Update} */
const POLLING = {
  state: "Polling",
  reason:
    "Over HTTP/1.1 only three tabs can stream, so this one polls and can lose events to a compaction. " +
    "Stop the watch in another tab.",
};

/**
 * Watches across lost connections until the signal is aborted. Throws if the watch is refused.
 * @param {Range} range
 * @param {Position} position advances with each update
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Update>}
 */
export async function* watch(range, position, signal) {
  while (!signal.aborted) {
    try {
      // Also reports an expired token before the stream opens.
      const { hasLeader } = await call("api/session", {}, SILENCE_MILLIS);
      yield* connect(range, position, hasLeader, signal);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof RequestError)) throw error;
      if (error.refused && error.status !== TOO_MANY_REQUESTS && !needsLogin(error)) throw error;
      yield { state: "Stale", reason: error.message };
    }
    await sleep(RECONNECT_MILLIS);
  }
}

/**
 * Follows one stream. Without a leader or a stream slot, it returns once it has caught up.
 * @param {Range} range
 * @param {Position} position
 * @param {boolean} hasLeader
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Update>}
 */
async function* connect(range, position, hasLeader, signal) {
  const request = { create_request: { ...range, start_revision: String(position.next), progress_notify: true } };
  /** @type {bigint | undefined} */
  let createdAt;
  for await (const line of lines(request, hasLeader ? { "Grpc-Metadata-hasleader": "true" } : {}, signal)) {
    if (signal.aborted) return;
    const { result, error } = JSON.parse(line || "{}"); // An empty line is a heartbeat.
    if (error) throw new RequestError(error.message);
    const mayStay = hasLeader && claimStreamSlot();
    /** @type {Update} */
    const connected = mayStay ? { state: "Live" } : hasLeader ? POLLING : NO_LEADER;
    if (result?.compact_revision) {
      const missing = { first: position.next, last: BigInt(result.compact_revision) - 1n };
      const explanation = explainMissing(missing, await skipsIn(missing));
      if (signal.aborted) return;
      position.next = missing.last + 1n;
      return yield { ...connected, entries: [{ explanation }] };
    }
    if (result?.canceled) await throwCancellation(result.cancel_reason);
    if (result?.created) {
      createdAt = BigInt(result.header.revision);
      position.next ||= createdAt + 1n;
      const reason = `The member is at revision ${createdAt}, and the watch continues at ${position.next}.`;
      yield position.next > createdAt + 1n ? { state: "Waiting", reason } : connected;
    } else if (result) {
      // A response without events is a progress notification.
      position.next = BigInt(result.events?.at(-1).kv.mod_revision ?? result.header.revision) + 1n;
      yield { ...connected, entries: result.events };
    }
    if (!mayStay && createdAt !== undefined && position.next > createdAt) return;
  }
}

/** @param {string} reason */
async function throwCancellation(reason = "Watch canceled.") {
  const message = reason.replace(/^rpc error.*desc = /, "");
  if (needsLogin(message)) throw new RequestError(message);
  await query("session"); // A deleted user's watch is denied, but the user needs a login.
  throw new Error(message);
}

/**
 * The lines of a watch response. It ends only by throwing.
 * @param {object} request
 * @param {Record<string, string>} headers
 * @param {AbortSignal} signal
 */
async function* lines(request, headers, signal) {
  const connection = new AbortController();
  /** @type {<T>(pending: Promise<T>) => Promise<T>} */
  const unlessSilent = (pending) => {
    const timer = setTimeout(() => connection.abort(), SILENCE_MILLIS);
    return pending.finally(() => clearTimeout(timer));
  };
  try {
    const response = await unlessSilent(
      post("v3/watch", request, AbortSignal.any([signal, connection.signal]), headers),
    );
    const reader = (response.body ?? noResponse()).pipeThrough(new TextDecoderStream()).getReader();
    let partial = "";
    for (;;) {
      const chunk = await unlessSilent(reader.read()).catch(noResponse);
      if (chunk.done) throw new RequestError("The connection to the member was lost.");
      const parts = chunk.value.split("\n");
      parts[0] = partial + parts[0];
      partial = parts.pop() ?? "";
      yield* parts;
    }
  } finally {
    connection.abort();
  }
}
