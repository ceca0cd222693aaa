/** @import { Session } from "../lib/api.js" */
/** @import { Bytes } from "../lib/bytes.js" */
import { keyDetail } from "../keys/detail.js";
import { openEditor } from "../keys/editor.js";
import { OLDEST_CHECK_MILLIS } from "../keys/oldest.js";
import { searchResults } from "../keys/search.js";
import { KeyTree } from "../keys/tree.js";
import { onWrite } from "../keys/writes.js";
import { escapeName, unescapeBytes } from "../lib/bytes.js";
import { saveInHistory } from "../lib/history.js";
import { button, card, field, h, stack } from "../ui/dom.js";
import { spaceHint } from "../ui/space-hint.js";
import { errorNotice, form, load, placeholder, repeat, submitNow } from "../ui/states.js";

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} parameters the selected `key`, and the form: `prefix`, `delimiter`, `search` and `deleted`
 * @param {Session} session
 */
export function keysPage(signal, parameters, { mayWrite }) {
  const tree = new KeyTree(select);
  const detail = h("div", { tabindex: -1 }, card("", placeholder("Select a key to see its value and history.")));
  const prefix = h("input", { value: parameters.get("prefix") ?? "", placeholder: "All keys", size: 32 });
  const delimiter = h("input", { value: parameters.get("delimiter") ?? "/", placeholder: "None", size: 5 });
  const text = h("input", {
    type: "search",
    value: parameters.get("search") ?? "",
    placeholder: "Part of a key name",
    size: 24,
  });
  const deleted = h("input", { type: "checkbox", checked: parameters.has("deleted") });
  const listing = card("", tree.element);
  let search = new AbortController();
  let selection = new AbortController();

  /**
   * Keeps a part of the page's state for Back and a reload.
   * @param {string} name
   * @param {string} value
   */
  function saveInUrl(name, value, byDefault = "") {
    if (value === byDefault) parameters.delete(name);
    else parameters.set(name, value);
    saveInHistory(parameters.size ? `#keys?${parameters}` : "#keys");
  }

  /** @param {Bytes} key */
  function show(key) {
    saveInUrl("key", escapeName(key));
    selection.abort();
    selection = new AbortController();
    const closed = AbortSignal.any([signal, selection.signal]);
    detail.replaceChildren(load(() => keyDetail(key, closed, () => reveal(key))));
  }

  /** @param {Bytes} key */
  function select(key) {
    show(key);
    // On a narrow screen the value is below the list.
    if (detail.offsetTop > listing.offsetTop) detail.scrollIntoView();
  }

  /** @param {Bytes} key */
  function selectMatch(key) {
    tree.selected = key;
    select(key);
  }

  /** @param {Bytes} key */
  function reveal(key) {
    tree.selected = key;
    tree.reload();
    show(key);
    detail.focus({ preventScroll: true });
  }

  function list() {
    tree.prefix = unescapeBytes(prefix.value);
    tree.delimiter = unescapeBytes(delimiter.value);
    const wanted = unescapeBytes(text.value);
    saveInUrl("prefix", prefix.value);
    saveInUrl("delimiter", delimiter.value, "/");
    saveInUrl("search", text.value);
    saveInUrl("deleted", deleted.checked ? "1" : "");
    const hints = [spaceHint("Prefix", prefix.value), spaceHint("Search", text.value)];
    search.abort();
    search = new AbortController();
    if (wanted || deleted.checked) {
      const filter = { prefix: tree.prefix, text: wanted, deleted: deleted.checked };
      listing.replaceChildren(...hints, searchResults(filter, selectMatch, AbortSignal.any([signal, search.signal])));
    } else {
      listing.replaceChildren(...hints, tree.element);
      tree.reload();
    }
  }

  onWrite(signal, reveal);
  repeat(signal, OLDEST_CHECK_MILLIS, () => tree.refreshOldest());
  deleted.addEventListener("change", () => deleted.form?.requestSubmit());
  const controls = form(
    "row",
    list,
    field("Prefix", prefix),
    field("Delimiter", delimiter),
    field("Search", text),
    h("label", { class: "check" }, deleted, "Deleted keys"),
    h("button", {}, "List"),
    mayWrite ? button("New key", () => openEditor(tree.prefix, undefined), { class: "primary trailing" }) : "",
  );
  try {
    tree.selected = unescapeBytes(parameters.get("key") ?? "");
    if (tree.selected) show(tree.selected);
  } catch (error) {
    detail.replaceChildren(errorNotice(error));
  }
  submitNow(controls);
  return stack(controls, h("div", { class: "browser" }, listing, detail));
}
