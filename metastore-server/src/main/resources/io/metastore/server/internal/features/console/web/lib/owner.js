/** @typedef {{user: string, admin: boolean}} Viewer The user is empty while auth is disabled. */

/**
 * Whether the viewer gets a draft, a watch log or a URL back. Those from a time without auth can have any key, so they
 * need the root role.
 * @param {Viewer} viewer
 * @param {string} owner empty if auth was disabled
 */
export const inherits = ({ user, admin }, owner) => owner === user || (owner === "" && admin);
