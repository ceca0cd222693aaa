/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
import { query } from "../lib/api.js";
import { get, valueOf } from "../lib/kv.js";
import { explainMissing, skipsIn } from "../lib/skips.js";
import { badge, button, choices, field, h, muted, row, spread, stack } from "../ui/dom.js";
import { form, load, warning } from "../ui/states.js";
import { diffView } from "./diff-view.js";
import { valueViewer } from "./viewer.js";

const PAGE_VERSIONS = 10;

/** @typedef {{key: Bytes, current?: KeyValue, restore?: (version: KeyValue) => void}} Subject */
/** @typedef {KeyValue & {deletedAt?: bigint}} Version */

/**
 * @param {Subject} subject
 * @param {bigint} newest the revision to start from; 0 for the current one
 */
export function historyView(subject, newest) {
  const content = h("div", { tabindex: -1 });
  const from = h("input", { pattern: "[0-9]{1,18}", inputmode: "numeric", placeholder: "Latest", size: 12 });
  function show() {
    content.replaceChildren(
      load(async () => {
        const upTo = from.value ? BigInt(from.value) : newest;
        const [skip] = from.value ? await skipsIn({ first: upTo, last: upTo }) : [];
        const { versions, older, end } = await readVersions(subject.key, skip ? skip.first - 1n : upTo);
        const footer = older
          ? button("Older", () => {
              from.value = String(older);
              show();
              content.focus();
            })
          : muted(end ?? "");
        return stack(
          skip ? warning(`This is the earlier history, because ${explainMissing(skip, [skip])}.`) : "",
          versions.length ? versionPicker(subject, versions, footer) : footer,
        );
      }),
    );
  }
  show();
  return stack(content, form("row", show, field("Up to revision", from), h("button", {}, "Show")));
}

/**
 * Walks backwards with one point read per version, and across deletions into the key's earlier lives.
 * @param {Bytes} key
 * @param {bigint} revision
 */
async function readVersions(key, revision) {
  /** @type {Version[]} */
  const versions = [];
  try {
    while (versions.length < PAGE_VERSIONS) {
      const later = versions.at(-1);
      const created = later?.version === "1";
      /** @type {Version | undefined} */
      let version = created ? undefined : await get(key, revision);
      if (!version) {
        const { deletionRevision } = await query("key", { key: btoa(key), revision: String(revision) });
        const deletedAt = BigInt(deletionRevision);
        const last = deletedAt ? await get(key, deletedAt - 1n) : undefined;
        const end = later
          ? `Created at revision ${later.create_revision}.`
          : "The key has no version at this revision.";
        if (!last) return { versions, end };
        version = { ...last, deletedAt };
      }
      versions.push(version);
      revision = BigInt(version.mod_revision) - 1n;
    }
    // The next page repeats the oldest version, which has no predecessor to compare with on this one.
    return { versions, older: revision + 1n };
  } catch (error) {
    if (!String(error).includes("has been compacted")) throw error;
    return { versions, end: "Older versions have been compacted." };
  }
}

/**
 * @param {Subject} subject
 * @param {Version[]} versions newest first
 * @param {HTMLElement} footer
 */
function versionPicker({ current, restore }, versions, footer) {
  const selected = stack();
  const labels = versions.map((version) => `Rev ${version.mod_revision}`);
  const picker = choices(labels, labels[0], (label) => {
    const index = labels.indexOf(label);
    const version = versions[index];
    const previous = version.version === "1" ? undefined : versions.at(index + 1);
    const restorable = restore && version.mod_revision !== current?.mod_revision;
    selected.replaceChildren(
      spread(
        row(
          muted(`Version ${version.version}${previous ? `, compared with version ${previous.version}` : ""}`),
          version.deletedAt ? badge(`Deleted at revision ${version.deletedAt}`, "bad") : "",
        ),
        restorable ? button("Restore this version", () => restore(version)) : "",
      ),
      previous ? diffView(valueOf(previous), valueOf(version)) : valueViewer(valueOf(version)),
    );
  });
  return stack(spread(picker, footer), selected);
}
