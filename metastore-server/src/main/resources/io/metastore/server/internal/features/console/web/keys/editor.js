/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
/** @import { Draft } from "../lib/value.js" */
import { escapeName, splitAtInvisible, unescapeBytes } from "../lib/bytes.js";
import { ConflictError, valueOf } from "../lib/kv.js";
import { escapedDraft, ESCAPES, hexDraft, textDraft } from "../lib/value.js";
import { openDialog } from "../ui/dialog.js";
import { choices, field, h, muted, row, stack } from "../ui/dom.js";
import { errorNotice, warning } from "../ui/states.js";
import { diffView } from "./diff-view.js";
import { jsonWarning } from "./json-warning.js";
import { writeAndShow } from "./writes.js";

const FORMATS = new Map([
  ["Text", textDraft],
  ["Escaped", escapedDraft],
  ["Hex", hexDraft],
]);

/**
 * Edits or creates a key. After a conflict it keeps the draft and offers to overwrite the version that it shows.
 * A draft that breaks stored JSON must be submitted twice.
 * @param {Bytes} initialKey
 * @param {KeyValue | undefined} original undefined for a new key
 */
export function openEditor(initialKey, original) {
  const name = h("input", { value: escapeName(initialKey), required: true, readonly: !!original });
  const nameNote = muted("");
  const input = valueInput(valueOf(original), !!original);
  const action = h("span", {}, "Save");
  const outcome = stack();
  const brokenJson = h("div");
  let saved = { name: name.value, value: valueOf(original) };
  let expected = original;
  let verb = "Save";
  const showAction = () => (action.textContent = brokenJson.hasChildNodes() ? `${verb} anyway` : verb);
  const hasDraft = () => name.value !== saved.name || !input.equals(saved.value);

  /** @type {(stored: KeyValue | undefined, nextVerb: string, ...notes: Node[]) => void} */
  const continueFrom = (stored, nextVerb, ...notes) => {
    expected = stored;
    verb = nextVerb;
    outcome.replaceChildren(...notes);
    showAction();
  };
  name.addEventListener("input", () => {
    nameNote.textContent = name.value.includes("\\") ? `In a key, ${ESCAPES}` : "";
    continueFrom(undefined, "Save");
  });

  async function submit() {
    const sent = { name: name.value, value: input.read() };
    const broken = brokenJson.hasChildNodes() ? undefined : jsonWarning(valueOf(expected), sent.value);
    if (broken) {
      brokenJson.append(broken);
      showAction();
      return false;
    }
    try {
      const stored = await writeAndShow(unescapeBytes(sent.name), sent.value, expected);
      saved = sent;
      const note = warning(`Saved at revision ${stored?.mod_revision}, without what you have typed since.`);
      continueFrom(name.value === sent.name ? stored : undefined, "Save", note);
      return !hasDraft();
    } catch (error) {
      if (error instanceof ConflictError && name.value === sent.name) {
        continueFrom(
          error.current,
          error.current ? "Overwrite" : "Recreate without a lease",
          muted("Your draft compared with the stored value:"),
          diffView(valueOf(error.current), sent.value),
        );
      }
      throw error;
    }
  }

  const dialog = openDialog(
    { title: original ? "Edit key" : "New key", action, submit, hasDraft, writtenKey: () => name.value },
    field("Key", name),
    nameNote,
    input.element,
    outcome,
    brokenJson,
  );
  dialog.addEventListener("input", () => {
    brokenJson.replaceChildren();
    showAction();
  });
}

/**
 * Says what the textarea does not show.
 * @param {Draft} draft
 * @param {string} text
 */
function noteFor({ note }, text) {
  return splitAtInvisible(text).length > 1 ? `${note} The text has invisible characters, which Escaped shows.` : note;
}

/**
 * @param {Bytes} value
 * @param {boolean} autofocus
 */
function valueInput(value, autofocus) {
  const area = h("textarea", { rows: 10, "aria-label": "Value", autofocus });
  const problem = h("div");
  const note = muted("");
  let read = () => value;
  const formats = choices(Array.from(FORMATS.keys()), textDraft(value) ? "Text" : "Hex", (format) => {
    try {
      const draft = FORMATS.get(format)?.(read());
      if (!draft) throw new Error("This value is binary or mixes line endings. Edit it as hex.");
      area.value = draft.text;
      read = () => draft.parse(area.value);
      area.oninput = () => (note.textContent = noteFor(draft, area.value));
      note.textContent = noteFor(draft, area.value);
      problem.replaceChildren();
      return true;
    } catch (error) {
      problem.replaceChildren(errorNotice(error));
      return false;
    }
  });
  /** @param {Bytes} other */
  function equals(other) {
    try {
      return read() === other;
    } catch {
      return false; // The input is malformed.
    }
  }
  return { element: stack(row(formats, note), problem, area), read: () => read(), equals };
}
