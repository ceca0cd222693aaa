/** @import { Session } from "./lib/api.js" */
import { endToken, needsLogin, onTokenRejected, query, sleep } from "./lib/api.js";
import { guardHistoryEntry, pageOf, setHistoryUser } from "./lib/history.js";
import { announceLogout, forgetToken, getToken, missedLogout } from "./lib/token.js";
import { keysPage } from "./pages/keys.js";
import { leasesPage } from "./pages/leases.js";
import { overviewPage } from "./pages/overview.js";
import { trafficPage } from "./pages/traffic.js";
import { hideWatch, isWatching, resumeWatch, watchPage } from "./pages/watch.js";
import { closePageDialogs, hideDrafts, showDrafts } from "./ui/dialog.js";
import { badge, button, h, row } from "./ui/dom.js";
import { lateOutcomes } from "./ui/late-outcome.js";
import { logIn } from "./ui/login.js";
import { load, placeholder, warning } from "./ui/states.js";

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
let expiredUser = "";
let logoutWarning = "";
/** @type {Promise<string> | undefined} */
let lastLogout;
/** @type {Promise<void> | undefined} */
let pendingLogin;

function navigate() {
  navigation.abort();
  navigation = new AbortController();
  const { signal } = navigation;
  guardHistoryEntry();
  const { href } = location;
  const index = Math.max(
    0,
    links.findIndex((link) => link.hash === pageOf(location.hash)),
  );
  const { title, render } = PAGES[index];
  links.forEach((link, i) => link.setAttribute("aria-current", String(i === index)));
  document.title = `${title} · MetaStore`;
  const logoutNotice = logoutWarning ? warning(logoutWarning) : h("div");
  const page = load(async () => {
    const session = await requireSession(signal);
    signal.throwIfAborted();
    // The URL changes before its event fires, and a page may overwrite it.
    if (location.href !== href) return "";
    logoutNotice.remove();
    showUser(session);
    return render(signal, new URLSearchParams(location.hash.replace(/^[^?]*/, "")), session);
  });
  main.replaceChildren(h("h1", {}, title), logoutNotice, lateOutcomes, page);
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Session>}
 */
async function requireSession(signal) {
  await lastLogout; // It would also end a new login.
  try {
    return await query("session");
  } catch (error) {
    if (!needsLogin(error) || signal.aborted) throw error;
    await (pendingLogin ??= logIn(expiredUser, logoutWarning).finally(() => (pendingLogin = undefined)));
    return query("session");
  }
}

/** @param {Session} session */
function showUser(session) {
  const { authEnabled, user, readOnly } = session;
  if (!authEnabled) forgetToken();
  currentUser = user;
  expiredUser = logoutWarning = "";
  account.replaceChildren(
    readOnly ? badge("Read-only console") : "",
    authEnabled ? row(user, button("Log out", logOut)) : badge("Auth disabled", "warn"),
  );
  setHistoryUser(session);
  showDrafts(session);
  resumeWatch(session);
}

/** Clears the page. The user's drafts, watch and URLs stay hidden until the same user returns. */
function hideUser() {
  navigation.abort();
  hideWatch(currentUser ?? "");
  hideDrafts(currentUser ?? "");
  setHistoryUser(undefined);
  currentUser = undefined;
  account.replaceChildren();
  lateOutcomes.replaceChildren();
  main.replaceChildren();
}

/**
 * Notices the end of a login, and that auth has been enabled or disabled, on a page that makes no requests.
 * A hidden tab's token may idle out, unless it watches.
 */
async function checkLogin() {
  if (currentUser === undefined || (document.hidden && !isWatching())) return;
  // The member's rejection is reported through onTokenRejected, and each page shows other failures itself.
  const session = await query("session").catch(() => undefined);
  if (currentUser && session?.authEnabled === false) navigate();
}

async function checkLoginRepeatedly() {
  for (;;) {
    await sleep(LOGIN_CHECK_MILLIS);
    await checkLogin();
  }
}

async function logOut() {
  announceLogout();
  lastLogout = endToken(getToken());
  forgetToken();
  hideUser();
  main.replaceChildren(placeholder("Logging out…"));
  logoutWarning = await lastLogout;
  navigate();
}

/** Asks the member who the user is now, and shows nothing until then. */
function restart() {
  if (missedLogout()) forgetToken();
  hideUser();
  navigate();
}

onTokenRejected(() => {
  forgetToken();
  if (currentUser === undefined) return;
  expiredUser = currentUser;
  restart();
});
const brand = h("strong", { class: "row brand" }, h("img", { src: "icon.svg", alt: "", width: 26 }), "MetaStore");
document.body.append(h("header", {}, brand, h("nav", {}, ...links), account), main);
addEventListener("popstate", guardHistoryEntry);
addEventListener("hashchange", ({ oldURL }) => {
  if (closePageDialogs()) {
    navigate();
    main.focus({ preventScroll: true });
  } else {
    history.pushState(null, "", oldURL);
    guardHistoryEntry();
  }
});
document.addEventListener("visibilitychange", checkLogin);
addEventListener("storage", () => missedLogout() && restart());
// The tab can have another user by the time the browser takes this page from its cache.
addEventListener("pageshow", ({ persisted }) => persisted && restart());
restart();
checkLoginRepeatedly();
