// The outcomes of writes whose dialogs were closed before the response. A sent write cannot be recalled.
import { button, code, h, stack } from "./dom.js";

export const lateOutcomes = stack();

/**
 * @param {string} key
 * @param {Promise<unknown>} write
 */
export function reportLateOutcome(key, write) {
  const notice = lateOutcomes.appendChild(h("div", { role: "status" }));
  const dismiss = button("Dismiss", () => notice.remove());
  /** @type {(tone: string, message: string) => void} */
  const report = (tone, message) => {
    notice.className = `notice ${tone} row spread`;
    notice.replaceChildren(h("span", {}, code(key), `: ${message}`), dismiss);
  };
  report("warn", "Your change had already been sent, and may still be applied. Waiting for the outcome…");
  notice.scrollIntoView({ block: "nearest" });
  write.then(
    () => report("good", "Your change had already been sent, and was applied."),
    (error) => report("bad", error.message),
  );
}
