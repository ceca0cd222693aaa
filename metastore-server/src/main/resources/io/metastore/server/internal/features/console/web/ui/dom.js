// Element builders. Strings always become text nodes; the console parses no markup.
import { encodeUtf8, escapeBytes, splitAtInvisible } from "../lib/bytes.js";

/** @typedef {Node | string} Child */
/** @typedef {Record<string, string | number | boolean>} Attributes */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes false omits an attribute
 * @param {Child[]} children
 */
export function h(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/** @type {(tag: string, attributes: Attributes, ...children: Child[]) => SVGElement} */
export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== false) element.setAttribute(name, String(value));
  }
  element.append(...children.map((child) => (typeof child === "string" ? visibleText(child) : child)));
  return element;
}

/**
 * Shows invisible characters as marked escapes. They could otherwise hide or reorder text.
 * @param {string} text
 */
export function visibleText(text) {
  const parts = splitAtInvisible(text);
  if (parts.length === 1) return text;
  const fragment = new DocumentFragment();
  parts.forEach((part, i) =>
    fragment.append(i % 2 ? h("mark", { title: "Invisible characters" }, escapeBytes(encodeUtf8(part))) : part),
  );
  return fragment;
}

/** @param {Child[]} children */
export const row = (...children) => h("div", { class: "row" }, ...children);

/** @param {Child[]} children */
export const spread = (...children) => h("div", { class: "row spread" }, ...children);

/** @param {Child[]} children */
export const stack = (...children) => h("div", { class: "stack" }, ...children);

/** @param {string} text */
export const code = (text) => h("code", {}, text);

/** @param {string} text */
export const muted = (text) => h("p", { class: "muted" }, text);

/** @param {string} text */
export const badge = (text, tone = "muted") => h("span", { class: `badge ${tone}` }, text);

/** @type {(title: string, ...children: Child[]) => HTMLElement} */
export const card = (title, ...children) =>
  h("section", { class: "card stack", "aria-label": title || false }, title && h("h2", {}, title), ...children);

/** @type {(label: string, control: HTMLElement) => HTMLElement} */
export const field = (label, control) => h("label", {}, h("span", {}, label), control);

/**
 * @param {string} label
 * @param {() => void} action
 * @param {Attributes} attributes
 */
export function button(label, action, attributes = {}) {
  const element = h("button", { type: "button", ...attributes }, label);
  element.addEventListener("click", () => action());
  return element;
}

/**
 * Mutually exclusive buttons.
 * @param {string[]} labels
 * @param {string} initial
 * @param {(label: string) => boolean | void} select also called for the initial choice; returns false to refuse
 */
export function choices(labels, initial, select) {
  const buttons = labels.map((label) => button(label, () => choose(label)));
  /** @param {string} label */
  function choose(label) {
    if (select(label) === false) return;
    buttons.forEach((each, i) => (each.ariaPressed = String(labels[i] === label)));
  }
  choose(initial);
  return h("div", { class: "choices", role: "group" }, ...buttons);
}

/** @param {Child[]} cells */
export const tableRow = (cells) => h("tr", {}, ...cells.map((cell) => h("td", {}, cell)));

/**
 * @param {string[]} columns
 * @param {Child[][]} rows
 */
export function table(columns, rows, className = "") {
  const header = h("tr", {}, ...columns.map((column) => h("th", { scope: "col" }, column)));
  return h("table", { class: className }, h("thead", {}, header), h("tbody", {}, ...rows.map(tableRow)));
}
