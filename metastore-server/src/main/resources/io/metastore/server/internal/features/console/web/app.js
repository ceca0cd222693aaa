/** @import { Session } from "./lib/api.js" */
import { endToken, needsLogin, onTokenRejected, query, sleep } from "./lib/api.js";
import { announceLogout, getToken, missedLogout, setToken, wasAnnounced } from "./lib/token.js";
import { keysPage } from "./pages/keys.js";
import { leasesPage } from "./pages/leases.js";
import { overviewPage } from "./pages/overview.js";
import { trafficPage } from "./pages/traffic.js";
import { discardWatchLog, isWatching, watchPage } from "./pages/watch.js";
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

const LOGIN_CHECK_MILLIS = 2000;

const links = PAGES.map(({ title }) => h("a", { href: `#${title.toLowerCase()}` }, title));
const account = row();
const main = h("main", { class: "stack", tabindex: -1 });
let navigation = new AbortController();
/** @type {string | undefined} Whose data the page shows. Empty while auth is disabled, undefined without a login. */
let currentUser;
/** @type {{user: string, hash: string, state: unknown} | undefined} Where the last login ended. */
let lastPlace;
let expiredUser = "";
let logoutWarning = "";
/** @type {Promise<void> | undefined} */
let pendingLogin;

/** @param {string} hash */
const pageOf = (hash) => hash.split("?")[0] || "#";

function navigate() {
  navigation.abort();
  navigation = new AbortController();
  const { signal } = navigation;
  const { href } = location;
  const index = Math.max(
    0,
    links.findIndex((link) => link.hash === pageOf(location.hash)),
  );
  const { title, render } = PAGES[index];
  links.forEach((link, i) => link.setAttribute("aria-current", String(i === index)));
  document.title = `${title} · MetaStore`;
  const page = load(async () => {
    const session = await requireSession(signal);
    signal.throwIfAborted();
    // The URL changes before its event fires, and a page may overwrite it.
    if (location.href !== href) return "";
    returnToLastPlace(session.user);
    showAccount(session);
    showDrafts(session.user);
    return render(signal, new URLSearchParams(location.hash.replace(/^[^?]*/, "")), session);
  });
  main.replaceChildren(h("h1", {}, title), page);
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Session>}
 */
async function requireSession(signal) {
  try {
    return await query("session");
  } catch (error) {
    if (!needsLogin(error) || signal.aborted) throw error;
    await (pendingLogin ??= logIn(expiredUser, logoutWarning).finally(() => (pendingLogin = undefined)));
    expiredUser = logoutWarning = "";
    return query("session");
  }
}

/** Forgets the token and all that was read with it. The URL loses its parameters, because they name keys. */
function endLogin() {
  setToken("");
  navigation.abort();
  discardWatchLog();
  hideDrafts(currentUser ?? "");
  if (currentUser !== undefined) lastPlace = { user: currentUser, hash: location.hash, state: history.state };
  history.replaceState(null, "", pageOf(location.hash));
  currentUser = undefined;
  account.replaceChildren();
  main.replaceChildren();
}

/** @param {string} user */
function returnToLastPlace(user) {
  if (lastPlace && [user, ""].includes(lastPlace.user) && location.hash === pageOf(lastPlace.hash)) {
    history.replaceState(lastPlace.state, "", lastPlace.hash);
  }
  lastPlace = undefined;
}

/** Notices the end of a login on a page that makes no requests. A hidden tab's token may idle out, unless it watches. */
async function checkLogin() {
  // The member's rejection is reported through onTokenRejected, and each page shows other failures itself.
  if (currentUser && (!document.hidden || isWatching())) await query("session").catch(() => {});
}

async function checkLoginRepeatedly() {
  for (;;) {
    await sleep(LOGIN_CHECK_MILLIS);
    await checkLogin();
  }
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
  endLogin();
  main.replaceChildren(placeholder("Logging out…"));
  logoutWarning = endsToken ? await endToken(token) : "";
  navigate();
}

/** Returns whether another tab has logged out, which this one then does too. */
function followLogout() {
  const missed = missedLogout();
  if (missed) logOut(!wasAnnounced(getToken()));
  return missed;
}

onTokenRejected(() => {
  if (currentUser === undefined) return setToken("");
  expiredUser = currentUser;
  endLogin();
  navigate();
});
const brand = h("strong", { class: "row brand" }, h("img", { src: "icon.svg", alt: "", width: 26 }), "MetaStore");
document.body.append(h("header", {}, brand, h("nav", {}, ...links), account), main);
addEventListener("hashchange", ({ oldURL }) => {
  if (!closePageDialogs()) return history.pushState(null, "", oldURL);
  navigate();
  main.focus({ preventScroll: true });
});
document.addEventListener("visibilitychange", checkLogin);
addEventListener("storage", followLogout);
addEventListener("pageshow", followLogout);
if (!followLogout()) navigate();
checkLoginRepeatedly();
