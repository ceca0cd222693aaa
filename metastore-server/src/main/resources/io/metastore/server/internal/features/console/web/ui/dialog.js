/** @import { Viewer } from "../lib/owner.js" */
/** @import { Child } from "./dom.js" */
import { inherits } from "../lib/owner.js";
import { button, h, row, stack } from "./dom.js";
import { reportLateOutcome } from "./late-outcome.js";
import { form } from "./states.js";

/**
 * @typedef {object} Options
 * @property {string} title
 * @property {Child} action
 * @property {() => Promise<boolean | void>} submit returns false to keep the dialog open
 * @property {() => boolean} [hasDraft] whether closing would discard the user's input
 * @property {() => string} [writtenKey] the name of the key that a submission writes
 * @property {boolean} [outlivesPage]
 */

/** @typedef {Options & {hiddenFor?: string, inFlight?: {key: string, write: Promise<unknown>}}} State */

/** @type {Map<HTMLDialogElement, State>} */
const dialogs = new Map();

/** @type {Viewer} The user of the current login, or else of the last one. */
let lastViewer = { user: "", admin: true };

/** @type {(options: {hiddenFor?: string}) => boolean} */
const isOwn = ({ hiddenFor }) => hiddenFor === undefined || inherits(lastViewer, hiddenFor);

addEventListener("beforeunload", (event) => {
  if (Array.from(dialogs.values()).some((options) => isOwn(options) && options.hasDraft?.())) event.preventDefault();
});

/**
 * Opens a modal form, which closes once it is submitted successfully.
 * @param {Options} options
 * @param {Child[]} children
 */
export function openDialog(options, ...children) {
  const { title, action, submit, writtenKey } = options;
  /** @type {State} */
  const state = { ...options };
  const dialog = h("dialog", { "aria-label": title });
  const heading = h("h2", {}, title);
  async function finish() {
    try {
      const submission = submit();
      state.inFlight = writtenKey && { key: writtenKey(), write: submission };
      if ((await submission) !== false) dialog.close("done");
    } finally {
      state.inFlight = undefined;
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
  dialogs.set(dialog, state);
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
 * @param {string} user the owner of the drafts; empty if auth was disabled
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
 * Shows the hidden drafts that the viewer inherits.
 * @param {Viewer} viewer
 */
export function showDrafts(viewer) {
  lastViewer = viewer;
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
  const { hasDraft, inFlight } = dialogs.get(dialog) ?? {};
  const question = inFlight
    ? "Your change has already been sent, and may still be applied. Close the editor?"
    : "Discard the text in the editor?";
  if (hasDraft?.() && !confirm(question)) return false;
  dialog.close();
  if (inFlight) reportLateOutcome(inFlight.key, inFlight.write);
  return true;
}
