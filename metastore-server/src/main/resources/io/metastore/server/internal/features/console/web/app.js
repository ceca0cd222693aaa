/** @import { Session } from "./lib/api.js" */
import { endToken, onLoginRequired, query } from "./lib/api.js";
import { announceLogout, getToken, missedLogout, setToken, wasAnnounced } from "./lib/token.js";
import { keysPage } from "./pages/keys.js";
import { leasesPage } from "./pages/leases.js";
import { overviewPage } from "./pages/overview.js";
import { trafficPage } from "./pages/traffic.js";
import { forgetWatch, watchPage } from "./pages/watch.js";
import { closePageDialogs, hideDrafts, showDrafts } from "./ui/dialog.js";
import { badge, button, h, row } from "./ui/dom.js";
import { logIn } from "./ui/login.js";
import { load, placeholder } from "./ui/states.js";

/** @type {{title: string, render: (signal: AbortSignal, parameters: URLSearchParams, session: Session) => HTMLElement}[]} */
const PAGES = [
  { title: "Overview", render: overviewPage },
  { title: "Keys", render: keysPage },
  { title: "Watch", render: watchPage },
  { title: "Leases", render: leasesPage },
  { title: "Traffic", render: trafficPage },
];

const links = PAGES.map(({ title }) => h("a", { href: `#${title.toLowerCase()}` }, title));
const account = row();
const main = h("main", { class: "stack", tabindex: -1 });
let navigation = new AbortController();
/** @type {string | undefined} */
let currentUser;
let logoutWarning = "";
/** @type {Error | undefined} Set by a canceled login until the next click, so that polling does not ask again. */
let declined;

function navigate() {
  navigation.abort();
  navigation = new AbortController();
  const { signal } = navigation;
  const { href } = location;
  const [hash, parameters] = location.hash.split("?");
  const index = Math.max(
    0,
    links.findIndex((link) => link.hash === hash),
  );
  const { title, render } = PAGES[index];
  links.forEach((link, i) => link.setAttribute("aria-current", String(i === index)));
  document.title = `${title} · MetaStore`;
  const page = load(async () => {
    const session = await query("session");
    signal.throwIfAborted();
    // The URL changes before its event fires, and a page may overwrite it.
    if (location.href !== href) return "";
    showAccount(session);
    showDrafts(session.user);
    return render(signal, new URLSearchParams(parameters), session);
  });
  main.replaceChildren(h("h1", {}, title), page);
}

/** @param {Session} session */
function showAccount({ authEnabled, user, readOnly }) {
  currentUser = user;
  account.replaceChildren(
    readOnly ? badge("Read-only console") : "",
    authEnabled ? row(user, button("Log out", logOutAllTabs)) : badge("Auth disabled", "warn"),
  );
}

function logOutAllTabs() {
  announceLogout(getToken());
  logOut(true);
}

/** @param {boolean} endsToken false if another tab does that */
async function logOut(endsToken) {
  const token = getToken();
  setToken("");
  navigation.abort();
  forgetWatch();
  hideDrafts(currentUser ?? "");
  currentUser = undefined;
  account.replaceChildren();
  main.replaceChildren(placeholder("Logging out…"));
  logoutWarning = endsToken ? await endToken(token) : "";
  declined = undefined;
  navigate();
}

/** Returns whether another tab has logged out, which this one then does too. */
function followLogout() {
  const missed = missedLogout();
  if (missed) logOut(!wasAnnounced(getToken()));
  return missed;
}

onLoginRequired(async () => {
  const previous = currentUser;
  if (declined) throw declined;
  const user = await logIn(previous, logoutWarning).catch((error) => Promise.reject((declined = error)));
  logoutWarning = "";
  if (previous === undefined || previous === user) return;
  // The page shows what another user, or everybody, was allowed to see.
  forgetWatch();
  navigate();
  if (previous) throw new Error(`You are now logged in as ${user}. Try again.`);
});
const brand = h("strong", { class: "row brand" }, h("img", { src: "icon.svg", alt: "", width: 26 }), "MetaStore");
document.body.append(h("header", {}, brand, h("nav", {}, ...links), account), main);
addEventListener("hashchange", ({ oldURL }) => {
  if (!closePageDialogs()) return history.pushState(null, "", oldURL);
  navigate();
  main.focus({ preventScroll: true });
});
addEventListener("click", ({ target }) => {
  if (target instanceof Element && target.closest("a, button")) declined = undefined;
});
addEventListener("storage", followLogout);
addEventListener("pageshow", followLogout);
if (!followLogout()) navigate();
