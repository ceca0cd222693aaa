// The parameters in a URL name keys, and a page cannot delete the browser's history. So each entry records its owner, and
// shows its parameters to no other user. An entry from a time without auth passes to the next user who visits it.

/** @type {string | undefined} Empty while auth is disabled, undefined without a login. */
let user;

/** @param {string} hash */
export const pageOf = (hash) => hash.split("?")[0];

/** @param {string | undefined} name */
export function setHistoryUser(name) {
  user = name;
  guardHistoryEntry();
}

/** Shows or hides the parameters of the current entry. A new entry becomes the user's. */
export function guardHistoryEntry() {
  const { owner = user, hash = location.hash, first } = history.state ?? {};
  if (owner === user || (owner === "" && user)) {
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
  history.replaceState({ owner: user, first }, "", hash);
}
