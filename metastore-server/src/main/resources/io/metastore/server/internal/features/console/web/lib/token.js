// Each tab stores its own token. A mark that all tabs share tells it of a logout, even if it was asleep at the time.

const TOKEN = "metastore-token";
const LOGOUT = "metastore-logout";

const lastLogout = () => localStorage.getItem(LOGOUT) ?? "";

/** The tokens that one logout ends begin alike. These few characters are useless alone. @param {string} token */
const tagOf = (token) => ` ${token.slice(0, 6)}`;

export const getToken = () => sessionStorage.getItem(TOKEN) ?? "";

/** @param {string} token empty to forget it */
export function setToken(token) {
  sessionStorage.setItem(TOKEN, token);
  sessionStorage.setItem(LOGOUT, lastLogout());
}

/** Makes all other tabs log out. @param {string} token which this tab ends */
export function announceLogout(token) {
  localStorage.setItem(LOGOUT, Math.random() + tagOf(token));
}

/** Whether another tab has logged out since this one logged in. */
export const missedLogout = () => !!getToken() && (sessionStorage.getItem(LOGOUT) ?? "") !== lastLogout();

/** Whether the latest logout has ended this token too, because it is of the same user. @param {string} token */
export const wasAnnounced = (token) => lastLogout().endsWith(tagOf(token));
