import { post } from "../lib/api.js";
import { setToken } from "../lib/token.js";
import { openDialog } from "./dialog.js";
import { field, h, muted } from "./dom.js";
import { warning } from "./states.js";

/**
 * Asks for credentials on top of the page, so an open editor keeps its draft.
 * @param {string | undefined} previousUser whose data the page shows
 * @param {string} note a warning from the logout, or empty
 * @returns {Promise<string>} the user
 */
export function logIn(previousUser, note) {
  const name = h("input", { required: true, autocomplete: "username", value: previousUser ?? "" });
  const password = h("input", { type: "password", autocomplete: "current-password", autofocus: !!previousUser });
  let user = "";
  async function submit() {
    user = name.value;
    const response = await post("v3/auth/authenticate", { name: user, password: password.value });
    setToken((await response.json()).token);
  }
  const dialog = openDialog(
    { title: "Log in to MetaStore", action: "Log in", submit, outlivesPage: true },
    note && warning(note),
    muted(previousUser ? "Your session has expired. Log in to continue." : "Use your etcd user name and password."),
    field("User", name),
    field("Password", password),
  );
  return new Promise((resolve, reject) => {
    dialog.addEventListener("close", () =>
      dialog.returnValue ? resolve(user) : reject(new Error("You are not logged in.")),
    );
  });
}
