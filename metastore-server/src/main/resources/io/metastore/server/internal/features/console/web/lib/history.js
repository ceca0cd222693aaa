// The parameters in a URL name keys, and a page cannot delete the browser's history. So each entry records its owner, and
// shows its parameters only to a user who inherits it. While auth is disabled, everybody can read all names anyway.
/** @import { Viewer } from "./owner.js" */
import { inherits } from "./owner.js";

/** @type {Viewer | undefined} undefined without a login */
let viewer;

/** @param {string} hash */
export const pageOf = (hash) => hash.split("?")[0];

/** @param {Viewer | undefined} current */
export function setHistoryUser(current) {
  viewer = current;
  guardHistoryEntry();
}

/** Shows or hides the parameters of the current entry. A new entry becomes the user's. */
export function guardHistoryEntry() {
  const user = viewer?.user;
  const { owner = user, hash = location.hash, first } = history.state ?? {};
  if (owner === undefined || user === "" || (viewer && inherits(viewer, owner))) {
    // Browsers limit the rate of these calls.
    if (history.state?.owner !== user || hash !== location.hash) saveInHistory(hash, first);
  } else if (location.hash !== pageOf(hash)) {
    history.replaceState({ owner, hash, first }, "", pageOf(hash));
  }
}

/**
 * Keeps a page's state for Back and a reload.
 * @param {string} hash
 * @param {bigint} [first] the first revision of a watch
 */
export function saveInHistory(hash, first) {
  history.replaceState({ owner: viewer?.user, first }, "", hash);
}
