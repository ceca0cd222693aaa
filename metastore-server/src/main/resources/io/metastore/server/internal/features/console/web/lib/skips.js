// A restore or a force skips revisions, and the etcd API reports them as compacted.
import { query } from "./api.js";

/** @typedef {{first: bigint, last: bigint}} Revisions */

/**
 * The runs of skipped revisions that overlap the given ones.
 * @param {Revisions} revisions
 * @returns {Promise<Revisions[]>}
 */
export async function skipsIn({ first, last }) {
  /** @type {{gaps: {after: string, next: string}[]}} */
  const { gaps } = await query("skips");
  return gaps
    .map(({ after, next }) => ({ first: BigInt(after) + 1n, last: BigInt(next) - 1n }))
    .filter((skip) => skip.first <= last && skip.last >= first);
}

/**
 * Says why the member has no events for the revisions.
 * @param {Revisions} missing
 * @param {Revisions[]} skips those that overlap them
 */
export function explainMissing({ first, last }, skips) {
  const revisions = `revisions ${first} to ${last}`;
  if (!skips.length) return `${revisions} have been compacted`;
  const allSkipped = skips[0].first <= first && skips[0].last >= last;
  return `${revisions} were ${allSkipped ? "" : "compacted or "}skipped by a restore or a force`;
}
