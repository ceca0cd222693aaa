/** @import { Session } from "../lib/api.js" */
/** @import { Bytes } from "../lib/bytes.js" */
import { keyDetail } from "../keys/detail.js";
import { openEditor } from "../keys/editor.js";
import { keyUrl } from "../keys/link.js";
import { searchResults } from "../keys/search.js";
import { KeyTree } from "../keys/tree.js";
import { onWrite } from "../keys/writes.js";
import { unescapeBytes } from "../lib/bytes.js";
import { button, card, field, h, stack } from "../ui/dom.js";
import { form, load, placeholder } from "../ui/states.js";

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} parameters
 * @param {Session} session
 */
export function keysPage(signal, parameters, { mayWrite }) {
  const tree = new KeyTree(select);
  const detail = h("div", { tabindex: -1 }, card("", placeholder("Select a key to see its value and history.")));
  const prefix = h("input", { placeholder: "All keys", size: 32 });
  const delimiter = h("input", { value: tree.delimiter, placeholder: "None", size: 5 });
  const text = h("input", { type: "search", placeholder: "Part of a key name", size: 24 });
  const deleted = h("input", { type: "checkbox" });
  const listing = card("", tree.element);
  let search = new AbortController();
  let selection = new AbortController();

  /** @param {Bytes} key */
  function show(key) {
    history.replaceState(null, "", keyUrl(key));
    selection.abort();
    selection = new AbortController();
    const closed = AbortSignal.any([signal, selection.signal]);
    detail.replaceChildren(load(() => keyDetail(key, closed, () => reveal(key))));
  }

  /** @param {Bytes} key */
  function select(key) {
    tree.selected = key;
    show(key);
    // On a narrow screen the value is below the list.
    if (detail.offsetTop > listing.offsetTop) detail.scrollIntoView();
  }

  /** @param {Bytes} key empty for none */
  function reveal(key) {
    tree.reveal(key);
    if (key) show(key);
    detail.focus({ preventScroll: true });
  }

  function list() {
    tree.prefix = unescapeBytes(prefix.value);
    tree.delimiter = unescapeBytes(delimiter.value);
    const wanted = unescapeBytes(text.value);
    search.abort();
    search = new AbortController();
    if (wanted || deleted.checked) {
      const filter = { prefix: tree.prefix, text: wanted, deleted: deleted.checked };
      listing.replaceChildren(searchResults(filter, select, AbortSignal.any([signal, search.signal])));
    } else {
      listing.replaceChildren(tree.element);
      tree.reload();
    }
  }

  onWrite(signal, reveal);
  deleted.addEventListener("change", () => deleted.form?.requestSubmit());
  reveal(unescapeBytes(parameters.get("key") ?? ""));
  return stack(
    form(
      "row",
      list,
      field("Prefix", prefix),
      field("Delimiter", delimiter),
      field("Search", text),
      h("label", { class: "check" }, deleted, "Deleted keys"),
      h("button", {}, "List"),
      mayWrite ? button("New key", () => openEditor(tree.prefix, undefined), { class: "primary trailing" }) : "",
    ),
    h("div", { class: "browser" }, listing, detail),
  );
}
