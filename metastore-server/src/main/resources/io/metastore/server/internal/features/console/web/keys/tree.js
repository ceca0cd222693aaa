/** @import { Bytes } from "../lib/bytes.js" */
import { query, sleep } from "../lib/api.js";
import { escapeBytes } from "../lib/bytes.js";
import { keyCount, size } from "../lib/format.js";
import { button, code, h } from "../ui/dom.js";
import { load, placeholder } from "../ui/states.js";
import { addTreeKeyboard } from "./tree-keyboard.js";

/** @typedef {{name: string, isPrefix: boolean, keys: string, bytes: string, bytesExact: boolean}} TreeChild */

/** A lazily loaded key tree. A reload keeps its open prefixes, loaded pages, scroll position and focus. */
export class KeyTree {
  element = h("div", { role: "tree", "aria-label": "Keys", tabindex: 0 });
  prefix = "";
  delimiter = "/";
  selected = "";
  /** @type {Map<Bytes, boolean>} */
  #expanded = new Map();
  /** @type {Map<Bytes, number>} */
  #loadedPages = new Map();
  /** @type {Promise<unknown>[]} the requests of the latest reload */
  #loading = [];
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
    const root = this.#page(this.prefix, 1);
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

  /**
   * Selects a key, and opens the prefixes above it unless it is selected already.
   * @param {Bytes} key
   */
  reveal(key) {
    if (key !== this.selected) {
      for (const prefix of this.#expanded.keys()) if (key.startsWith(prefix)) this.#expanded.delete(prefix);
      this.#hasNewSelection = true;
    }
    this.selected = key;
    this.reload();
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
   * @param {Bytes} prefix
   * @param {number} level
   * @returns {HTMLElement}
   */
  #page(prefix, level, from = "", number = 1) {
    return load(async () => {
      const request = query("children", { prefix: btoa(prefix), delimiter: btoa(this.delimiter), from });
      this.#loading.push(request);
      /** @type {{children: TreeChild[], next?: string}} */
      const { children, next } = await request;
      if (!children.length) return placeholder("No keys to show.");
      const isSoleRoot = level === 1 && !from && children.length === 1;
      const page = h("div", {}, ...children.map((child) => this.#node(child, prefix, level, isSoleRoot)));
      if (!next) return page;
      const nextPage = () => this.#page(prefix, level, next, number + 1);
      const more = treeItem(level, () => {
        this.#loadedPages.set(prefix, number + 1);
        more.previousElementSibling?.querySelector("button")?.focus();
        more.replaceWith(nextPage());
      });
      more.append(h("span", { class: "accent" }, "Show more"));
      page.append(number < (this.#loadedPages.get(prefix) ?? 1) ? nextPage() : more);
      return page;
    });
  }

  /**
   * @param {TreeChild} child
   * @param {Bytes} parent
   * @param {number} level
   * @param {boolean} openByDefault
   */
  #node(child, parent, level, openByDefault) {
    const name = atob(child.name);
    const group = h("div", { role: "group" });
    const item = treeItem(level, () =>
      child.isPrefix ? expand(item.ariaExpanded !== "true") : this.#select(name, item),
    );
    /** @param {boolean} open */
    const expand = (open) => {
      if (open || item.ariaExpanded) this.#expanded.set(name, open);
      item.ariaExpanded = String(open);
      group.replaceChildren(open ? this.#page(name, level + 1) : "");
    };
    const label = (level > 1 && name.slice(parent.length)) || name;
    item.title = escapeBytes(name);
    item.ariaSelected = String(!child.isPrefix && name === this.selected);
    item.append(code(escapeBytes(label)), h("small", { class: "muted" }, summary(child)));
    if (!child.isPrefix) return h("div", {}, item);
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
    this.selected = key;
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

/** @param {TreeChild} child */
function summary({ isPrefix, keys, bytes, bytesExact }) {
  return isPrefix ? `${keyCount(keys)} · ${bytesExact ? "" : "≈ "}${size(bytes)}` : size(bytes);
}
