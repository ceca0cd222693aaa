// Confirmations of a deletion and a restore. After a conflict they show what is stored now, and can be confirmed again.
/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
/** @import { Child } from "../ui/dom.js" */
import { escapeName } from "../lib/bytes.js";
import { ConflictError, valueOf } from "../lib/kv.js";
import { openDialog } from "../ui/dialog.js";
import { code, h, muted, stack } from "../ui/dom.js";
import { diffView } from "./diff-view.js";
import { jsonWarning } from "./json-warning.js";
import { writeAndShow } from "./writes.js";

/**
 * @param {Bytes} key
 * @param {KeyValue} shown
 */
export function confirmDelete(key, shown) {
  confirmWrite("Delete", key, undefined, shown, (stored) =>
    stored === shown
      ? []
      : [muted("The value has changed since you opened it:"), diffView(valueOf(shown), valueOf(stored))],
  );
}

/**
 * @param {Bytes} key
 * @param {KeyValue | undefined} shown
 * @param {KeyValue} version
 */
export function confirmRestore(key, shown, version) {
  const value = valueOf(version);
  confirmWrite("Restore", key, value, shown, (stored) => [
    muted(
      `This writes the value of revision ${version.mod_revision} ${stored?.lease ? "with the current" : "without a"} lease.`,
    ),
    diffView(valueOf(stored), value),
    jsonWarning(valueOf(stored), value) ?? "",
  ]);
}

/**
 * @param {string} verb
 * @param {Bytes} key
 * @param {Bytes | undefined} value
 * @param {KeyValue | undefined} expected
 * @param {(stored: KeyValue | undefined) => Child[]} describe
 */
function confirmWrite(verb, key, value, expected, describe) {
  const action = h("span", {}, verb);
  const details = stack(...describe(expected));
  async function submit() {
    try {
      await writeAndShow(key, value, expected);
    } catch (error) {
      if (error instanceof ConflictError) {
        expected = error.current;
        action.textContent = `${verb} anyway`;
        details.replaceChildren(...describe(expected));
      }
      throw error;
    }
  }
  const name = escapeName(key);
  openDialog({ title: `${verb} this key?`, action, submit, writtenKey: () => name }, code(name), details);
}
