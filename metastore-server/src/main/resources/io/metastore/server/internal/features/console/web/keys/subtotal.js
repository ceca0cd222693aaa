/** @import { Size } from "./children.js" */
import { keyCount, size } from "../lib/format.js";
import { h } from "../ui/dom.js";

/**
 * The key count and size beside a prefix. The member samples each large prefix by itself, so its estimate gives way to
 * the sum of the children: if that is larger, or if it covers all keys.
 */
export class Subtotal {
  element = h("small", { class: "muted" });
  /** @type {Map<string, Size>} by name */
  #children = new Map();
  #estimate;
  #onChange;

  /**
   * @param {Size} estimate
   * @param {(shown: Size) => void} onChange
   */
  constructor(estimate, onChange) {
    this.#estimate = estimate;
    this.#onChange = onChange;
    this.#update();
  }

  /**
   * @param {string} name
   * @param {Size} child
   */
  include(name, child) {
    this.#children.set(name, child);
    this.#update();
  }

  #update() {
    const children = [...this.#children.values()];
    /** @param {"keys" | "bytes"} field */
    const sum = (field) => children.reduce((total, child) => total + Number(child[field]), 0);
    const isComplete = sum("keys") >= Number(this.#estimate.keys);
    const shown = isComplete
      ? { keys: String(sum("keys")), bytes: String(sum("bytes")), bytesExact: children.every((c) => c.bytesExact) }
      : { ...this.#estimate, bytes: String(Math.max(sum("bytes"), Number(this.#estimate.bytes))) };
    this.element.textContent = `${keyCount(shown.keys)} · ${shown.bytesExact ? "" : "≈ "}${size(shown.bytes)}`;
    this.#onChange(shown);
  }
}
