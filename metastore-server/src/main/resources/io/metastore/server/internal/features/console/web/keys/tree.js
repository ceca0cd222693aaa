/** @import { Bytes } from "../lib/bytes.js" */
/** @import { TreeChild } from "./children.js" */
import { sleep } from "../lib/api.js";
import { escapeName } from "../lib/bytes.js";
import { size } from "../lib/format.js";
import { button, code, h } from "../ui/dom.js";
import { load, placeholder } from "../ui/states.js";
import { listChildren, queueOf } from "./children.js";
import { oldestBadge } from "./oldest.js";
import { Subtotal } from "./subtotal.js";
import { addTreeKeyboard } from "./tree-keyboard.js";

/**
 * @typedef {object} Run Consecutive pages of a prefix. A second run begins at a key that is revealed beyond the first.
 * @property {Bytes} prefix
 * @property {number} level
 * @property {Subtotal} [subtotal]
 * @property {Bytes} start empty for the first run
 * @property {Bytes} [end] the start of the next run
 */

/** A lazily loaded key tree. A reload keeps its open prefixes, loaded pages, scroll position and focus. */
export class KeyTree {
  element = h("div", { role: "tree", "aria-label": "Keys", tabindex: 0 });
  prefix = "";
  delimiter = "/";
  #selected = "";
  /** The latest key that was selected from outside the tree. */
  #revealed = "";
  /** @type {Map<Bytes, boolean>} */
  #expanded = new Map();
  /** @type {Map<string, number>} by the prefix and start of a run */
  #loadedPages = new Map();
  /** @type {Promise<unknown>[]} the requests of the latest reload */
  #loading = [];
  /** @type {WeakMap<Element, () => Promise<boolean>>} For each page with queues, whether their oldest keys have changed. */
  #oldestChecks = new WeakMap();
  #hasNewSelection = false;
  #onSelect;

  /** @param {(key: Bytes) => void} onSelect */
  constructor(onSelect) {
    this.#onSelect = onSelect;
    addTreeKeyboard(this.element);
  }

  /** Builds the new tree out of sight, because an empty one would scroll to the top. */
  async reload() {
    const loading = (this.#loading = /** @type {Promise<unknown>[]} */ ([]));
    const root = this.#page({ prefix: this.prefix, level: 1, start: "" });
    if (!this.element.hasChildNodes()) this.element.append(root);
    while (loading.length) {
      await Promise.allSettled(loading.splice(0));
      await sleep(0); // The responses become nodes, which request their open children.
    }
    if (loading !== this.#loading) return;
    const { scrollTop } = this.element;
    const focused = this.element.querySelector("button:focus")?.getAttribute("title");
    if (!root.isConnected) this.element.replaceChildren(root);
    this.element.scrollTop = scrollTop;
    Array.from(root.querySelectorAll("button"))
      .find((item) => item.title === focused)
      ?.focus({ preventScroll: true });
    this.#scrollToSelection();
  }

  /** Reloads the tree if one of its queues has another oldest key. After a failed check, the next one follows soon. */
  async refreshOldest() {
    if (!this.element.isConnected) return;
    for (const page of this.element.querySelectorAll(".queues")) {
      const hasChanged = this.#oldestChecks.get(page);
      if (await hasChanged?.().catch(() => false)) return this.reload();
    }
  }

  get selected() {
    return this.#selected;
  }

  /** The next reload shows a newly selected key, and opens the prefixes above it. */
  set selected(key) {
    if (key === this.#selected) return;
    for (const prefix of this.#expanded.keys()) if (key.startsWith(prefix)) this.#expanded.delete(prefix);
    this.#hasNewSelection = true;
    this.#selected = this.#revealed = key;
  }

  #scrollToSelection() {
    const item = this.element.querySelector("[aria-selected=true]")?.getBoundingClientRect();
    const view = this.element.getBoundingClientRect();
    if (this.#hasNewSelection && item && (item.top < view.top || item.bottom > view.bottom)) {
      this.element.scrollTop += item.top - view.top - view.height / 2;
    }
    this.#hasNewSelection = false;
  }

  /**
   * @param {Run} run
   * @returns {HTMLElement}
   */
  #page(run, from = run.start, number = 1) {
    return load(async () => {
      const list = () => listChildren(run.prefix, this.delimiter, from);
      const request = list();
      this.#loading.push(request);
      const { children, next, oldest } = await request;
      if (!children.length && !from) return placeholder("No keys to show.");
      /** @param {string} name in base64 */
      const isInRun = (name) => !run.end || atob(name) < run.end;
      const isSoleRoot = run.level === 1 && !from && children.length === 1;
      const page = h("div", { class: oldest.size > 0 && "queues" });
      for (const child of children.filter(({ name }) => isInRun(name))) {
        const node = page.appendChild(this.#node(child, run, isSoleRoot));
        const queue = queueOf(child);
        if (oldest.get(queue)?.includes(child.name)) node.querySelector("code")?.after(oldestBadge(queue));
      }
      this.#oldestChecks.set(page, async () => String([...(await list()).oldest]) !== String([...oldest]));
      if (next && isInRun(next)) page.append(...this.#rest(run, atob(next), number + 1));
      return page;
    });
  }

  /**
   * The next page or a button that loads it, and a second run if the revealed key lies further on.
   * @param {Run} run
   * @param {Bytes} from
   * @param {number} number of the next page
   */
  #rest(run, from, number) {
    const id = JSON.stringify([run.prefix, run.start]);
    if (number <= (this.#loadedPages.get(id) ?? 1)) return [this.#page(run, from, number)];
    const revealed = run.start || run.end ? "" : this.#childAbove(this.#revealed, run.prefix);
    const end = revealed >= from ? revealed : run.end;
    const more = treeItem(run.level, () => {
      this.#loadedPages.set(id, number);
      more.previousElementSibling?.querySelector("button")?.focus();
      more.replaceWith(this.#page({ ...run, end }, from, number));
    });
    more.append(h("span", { class: "accent" }, "Show more"));
    return revealed >= from ? [more, this.#page({ ...run, start: revealed })] : [more];
  }

  /**
   * The child of the prefix that is the key or contains it; empty if there is none.
   * @param {Bytes} key
   * @param {Bytes} prefix
   */
  #childAbove(key, prefix) {
    if (!key.startsWith(prefix)) return "";
    const position = this.delimiter ? key.indexOf(this.delimiter, prefix.length) : -1;
    return position < 0 ? key : key.slice(0, position + this.delimiter.length);
  }

  /**
   * @param {TreeChild} child
   * @param {Run} run
   * @param {boolean} openByDefault
   */
  #node(child, { prefix, level, subtotal: above }, openByDefault) {
    const name = atob(child.name);
    const item = treeItem(level, () =>
      child.isPrefix ? expand(item.ariaExpanded !== "true") : this.#select(name, item),
    );
    item.title = escapeName(name);
    item.ariaSelected = String(!child.isPrefix && name === this.selected);
    item.append(code(escapeName((level > 1 && name.slice(prefix.length)) || name)));
    if (!child.isPrefix) {
      above?.include(name, child);
      item.append(h("small", { class: "muted" }, size(child.bytes)));
      return h("div", {}, item);
    }
    const group = h("div", { role: "group" });
    const subtotal = new Subtotal(child, (shown) => above?.include(name, shown));
    /** @param {boolean} open */
    const expand = (open) => {
      if (open || item.ariaExpanded) this.#expanded.set(name, open);
      item.ariaExpanded = String(open);
      group.replaceChildren(open ? this.#page({ prefix: name, level: level + 1, subtotal, start: "" }) : "");
    };
    item.append(subtotal.element);
    expand(this.#expanded.get(name) ?? (this.selected.startsWith(name) || openByDefault));
    return h("div", {}, item, group);
  }

  /**
   * @param {Bytes} key
   * @param {HTMLElement} item
   */
  #select(key, item) {
    this.element.querySelector("[aria-selected=true]")?.setAttribute("aria-selected", "false");
    item.ariaSelected = "true";
    this.#selected = key;
    this.#onSelect(key);
  }
}

/**
 * @param {number} level
 * @param {() => void} action
 */
function treeItem(level, action) {
  return button("", action, { role: "treeitem", "aria-level": level, tabindex: -1 });
}
