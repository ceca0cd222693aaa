/** @import { Bytes } from "../lib/bytes.js" */
/** @import { KeyValue } from "../lib/kv.js" */
import { call } from "../lib/api.js";
import { button, h } from "../ui/dom.js";
import { patch } from "../ui/patch.js";
import { repeat, warning } from "../ui/states.js";

const REFRESH_MILLIS = 1000;
const TIMEOUT_MILLIS = 5000;

/**
 * Stays empty while the key is as on the screen. It polls, because a watch would occupy one of the browser's connections.
 * @param {Bytes} key
 * @param {KeyValue | undefined} shown
 * @param {AbortSignal} signal
 * @param {() => void} reload
 */
export function changeNotice(key, shown, signal, reload) {
  const notice = h("div", { role: "status" });
  /** @param {{modRevision: string}} stored */
  function describe({ modRevision }) {
    if (modRevision === (shown?.mod_revision ?? "0")) return "";
    return modRevision === "0" ? "This key has been deleted." : `This key has changed, at revision ${modRevision}.`;
  }
  repeat(signal, REFRESH_MILLIS, async () => {
    const message = await call("api/key", { key: btoa(key) }, TIMEOUT_MILLIS).then(
      describe,
      (error) => `This value may be out of date. ${error.message}`,
    );
    patch(notice, h("div", { role: "status" }, message && warning(message, button("Reload", reload))));
  });
  return notice;
}
