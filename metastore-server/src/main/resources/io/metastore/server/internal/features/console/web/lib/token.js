// Each tab stores its own token. A mark that all tabs share tells it of its user's logout, even if it was asleep then.

const TOKEN = "metastore-token";
const USER = "metastore-user";
const LOGOUT = "metastore-logout";

const markName = () => `${LOGOUT} ${sessionStorage.getItem(USER) ?? ""}`;
const lastLogout = () => localStorage.getItem(markName()) ?? "";

export const getToken = () => sessionStorage.getItem(TOKEN) ?? "";

/**
 * @param {string} token
 * @param {string} user
 */
export function setToken(token, user) {
  sessionStorage.setItem(TOKEN, token);
  sessionStorage.setItem(USER, user);
  sessionStorage.setItem(LOGOUT, lastLogout());
}

export const forgetToken = () => setToken("", "");

/** Makes the other tabs of this tab's user forget their tokens. */
export function announceLogout() {
  localStorage.setItem(markName(), String(Math.random()));
}

/** Whether this tab's user has logged out in another tab since the login in this one. */
export const missedLogout = () => !!getToken() && (sessionStorage.getItem(LOGOUT) ?? "") !== lastLogout();
