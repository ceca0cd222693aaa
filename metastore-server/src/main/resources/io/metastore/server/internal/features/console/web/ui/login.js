import { post } from "../lib/api.js";
import { setToken } from "../lib/token.js";
import { openDialog } from "./dialog.js";
import { field, h, muted } from "./dom.js";
import { warning } from "./states.js";

/**
 * Asks for credentials, and resolves once a new token is set.
 * @param {string} expiredUser whose session has expired, or empty
 * @param {string} note a warning from the logout, or empty
 * @returns {Promise<void>}
 */
export function logIn(expiredUser, note) {
  const name = h("input", { required: true, autocomplete: "username", value: expiredUser });
  const password = h("input", { type: "password", autocomplete: "current-password", autofocus: !!expiredUser });
  async function submit() {
    const user = name.value;
    const response = await post("v3/auth/authenticate", { name: user, password: password.value });
    const { token } = await response.json();
    if (dialog.open) setToken(token, user);
  }
  const dialog = openDialog(
    { title: "Log in to MetaStore", action: "Log in", submit, outlivesPage: true },
    note && warning(note),
    muted(expiredUser ? "Your session has expired. Log in to continue." : "Use your etcd user name and password."),
    field("User", name),
    field("Password", password),
  );
  return new Promise((resolve, reject) => {
    dialog.addEventListener("close", () =>
      dialog.returnValue ? resolve() : reject(new Error("You are not logged in.")),
    );
  });
}
