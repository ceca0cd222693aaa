/** @import { Child } from "./dom.js" */
import { button, h, row, stack } from "./dom.js";
import { form } from "./states.js";

/**
 * @typedef {object} Options
 * @property {string} title
 * @property {Child} action
 * @property {() => Promise<boolean | void>} submit returns false to keep the dialog open
 * @property {() => boolean} [hasDraft] whether closing would discard the user's input
 * @property {boolean} [outlivesPage]
 */

/** @type {Map<HTMLDialogElement, Options & {hiddenFor?: string}>} */
const dialogs = new Map();

/** The user of the current login, or else of the last one. */
let lastUser = "";

/** @type {(options: {hiddenFor?: string}) => boolean} */
const isOwn = ({ hiddenFor }) => !hiddenFor || hiddenFor === lastUser;

addEventListener("beforeunload", (event) => {
  if (Array.from(dialogs.values()).some((options) => isOwn(options) && options.hasDraft?.())) event.preventDefault();
});

/**
 * Opens a modal form, which closes once it is submitted successfully.
 * @param {Options} options
 * @param {Child[]} children
 */
export function openDialog(options, ...children) {
  const { title, action, submit } = options;
  const dialog = h("dialog", { "aria-label": title });
  const heading = h("h2", {}, title);
  async function finish() {
    try {
      if ((await submit()) !== false) dialog.close("done");
    } finally {
      // A second Enter must not confirm the conflict or warning that the first one brought up.
      if (dialog.open && !dialog.querySelector("textarea:focus, [type=password]:focus")) {
        heading.tabIndex = -1;
        heading.focus({ preventScroll: true });
      }
    }
  }
  /** @param {Event} event */
  function dismiss(event) {
    event.preventDefault();
    requestClose(dialog);
  }
  const actions = row(
    button("Cancel", () => requestClose(dialog)),
    h("button", { class: "primary" }, action),
  );
  dialog.append(stack(heading, form("stack", finish, ...children, actions)));
  dialog.addEventListener("close", () => forget(dialog));
  dialog.addEventListener("cancel", dismiss);
  // A browser lets a page prevent only the first of two cancel events in a row.
  dialog.addEventListener("keydown", (event) => event.key === "Escape" && !event.isComposing && dismiss(event));
  // The second half of a double click must not confirm what the first half brought up.
  dialog.addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
  dialogs.set(dialog, { ...options });
  show(dialog);
  return dialog;
}

/** Closes the dialogs of the page that the user is leaving. Returns false if the user keeps a draft. */
export function closePageDialogs() {
  return Array.from(dialogs).every(
    ([dialog, { outlivesPage }]) => outlivesPage || !dialog.isConnected || requestClose(dialog),
  );
}

/**
 * Closes all dialogs, but only hides those with a draft.
 * @param {string} user who may see the drafts again; empty for everybody, if they were written while auth was disabled
 */
export function hideDrafts(user) {
  for (const [dialog, options] of dialogs) {
    if (options.hasDraft?.()) {
      options.hiddenFor ??= user;
      dialog.remove();
    } else {
      dialog.close();
      forget(dialog);
    }
  }
}

/**
 * Shows this user's hidden drafts.
 * @param {string} user
 */
export function showDrafts(user) {
  lastUser = user;
  for (const [dialog, options] of dialogs) {
    if (options.hiddenFor === undefined || !isOwn(options)) continue;
    options.hiddenFor = undefined;
    dialog.removeAttribute("open");
    show(dialog);
  }
}

/** @param {HTMLDialogElement} dialog */
function show(dialog) {
  document.body.append(dialog);
  dialog.showModal();
}

/** @param {HTMLDialogElement} dialog */
function forget(dialog) {
  dialogs.delete(dialog);
  dialog.remove();
}

/** @param {HTMLDialogElement} dialog */
function requestClose(dialog) {
  if (dialogs.get(dialog)?.hasDraft?.() && !confirm("Discard your changes?")) return false;
  dialog.close();
  return true;
}
