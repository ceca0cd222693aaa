import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { after } from "node:test";
import { chromium, firefox } from "playwright-core";

function findOnPath(...names) {
  const path = process.env.PATH.split(delimiter)
    .flatMap((directory) => names.map((name) => join(directory, name)))
    .find(existsSync);
  assert.ok(path, `${names[0]} is not on PATH`);
  return path;
}

/**
 * This channel drives a stock Firefox, through WebDriver BiDi. It holds Playwright back: versions 1.65 and 1.66 send
 * `emulation.setMediaFeaturesOverride`, which Firefox ESR 153 rejects.
 */
export const launchFirefox = () =>
  firefox.launch({
    channel: "moz-firefox",
    executablePath: findOnPath("firefox-esr", "firefox"),
    headless: true,
    // All tabs share one process, because starting one takes longer than most tests.
    firefoxUserPrefs: {
      "fission.webContentIsolationStrategy": 0,
      "dom.ipc.processCount": 1,
      "dom.ipc.processPrelaunch.enabled": false,
    },
  });

export const browser = await chromium.launch({
  executablePath: findOnPath("chromium"),
  headless: true,
  chromiumSandbox: process.getuid?.() !== 0,
  args: [
    "--process-per-site",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
  ],
});
after(() => browser.close());

const LAPTOP = { width: 1366, height: 650 };
const PHONE = { width: 375, height: 700 };

/** A page that makes no requests, and has no state until a watch starts. */
const IDLE_HASH = "watch";

/** Loading the console takes more CPU time than most tests. So a tab serves one test after another. */
class Tab {
  #problems = [];
  /** The member whose console is loaded and has no state, if there is one. */
  #loadedUrl;

  constructor(page) {
    this.page = page;
    page.on("pageerror", (error) => this.#problems.push(error.stack));
    page.on("console", (line) => /Content Security Policy/.test(line.text()) && this.#problems.push(line.text()));
    page.on("request", (request) => /v3\/(watch|auth)/.test(request.url()) && (this.#loadedUrl = undefined));
  }

  async #isReusable(url) {
    if (this.#loadedUrl !== url || !this.page.url().startsWith(`${url}/console/`)) return false;
    return this.page.evaluate("!!document.querySelector('nav') && !document.querySelector('dialog')");
  }

  #follow(hash) {
    return this.page.evaluate((hash) => {
      if (globalThis.location.hash === hash) return undefined;
      globalThis.location.hash = hash;
      return new Promise((resolve) => globalThis.addEventListener("hashchange", () => resolve(), { once: true }));
    }, `#${hash}`);
  }

  async open(url, hash) {
    await this.page.bringToFront();
    if (await this.#isReusable(url)) return this.#follow(hash);
    this.#loadedUrl = url;
    await this.page.goto(`${url}/console#${hash}`);
  }

  async reset(url) {
    const { page } = this;
    await page.unrouteAll({ behavior: "ignoreErrors" });
    if (page.viewportSize().width !== LAPTOP.width) await page.setViewportSize(LAPTOP);
    if (await this.#isReusable(url)) {
      await this.#follow(IDLE_HASH);
    } else {
      if (page.url().startsWith(url)) await page.evaluate("sessionStorage.clear()");
      await page.goto("about:blank"); // This lets the page release its stream slot.
    }
    assert.deepEqual(this.#problems.splice(0), []);
  }
}

/**
 * Returns a function that opens the console in a tab, which has no token, dialog or watch.
 * A script error or a policy violation fails the test.
 */
export async function newWindow(browser, options) {
  const context = await browser.newContext({ viewport: LAPTOP, ...options });
  const idle = [];
  return async (t, { url }, hash = "") => {
    const tab = idle.pop() ?? new Tab(await context.newPage());
    t.after(() => tab.reset(url).then(() => idle.push(tab)));
    await tab.open(url, hash);
    return tab.page;
  };
}

let openInChromium;

/** Opens the console in Chromium. See {@link newWindow}. */
export async function open(t, member, hash) {
  openInChromium ??= newWindow(browser, member.tlsOptions);
  return (await openInChromium)(t, member, hash);
}

export const click = (scope, name) => scope.getByRole("button", { name, exact: true }).click();

export const fill = (scope, label, text) => scope.getByLabel(label, { exact: true }).fill(text);

/** Fails unless the text becomes visible. */
export const expectText = (scope, text) => scope.getByText(text).first().waitFor();

/** Submits the topmost dialog, and fails unless all dialogs close. */
export async function submit(page, name) {
  await click(page.getByRole("dialog").last(), name);
  await page.locator("dialog").first().waitFor({ state: "detached" });
}

export const expectNoText = (scope, text) => scope.getByText(text).first().waitFor({ state: "detached" });

export async function logIn(page, user, password) {
  await fill(page.getByRole("dialog", { name: "Log in" }), "User", user);
  await fill(page, "Password", password);
  await click(page, "Log in");
  await expectNoText(page, "Log in to MetaStore");
}

/** Whether the page would make the browser ask "Leave site?". */
export const objectsToLeaving = (page) =>
  page.evaluate("!dispatchEvent(new Event('beforeunload', { cancelable: true }))");

/** Runs the action, and fails unless the browser asks for a confirmation. Returns the question. */
export async function answer(page, accept, action) {
  const asked = page.waitForEvent("dialog");
  await Promise.all([asked.then((dialog) => (accept ? dialog.accept() : dialog.dismiss())), action()]);
  return (await asked).message();
}

/** Fails if the page is wider than a phone. With SCREENSHOTS set, it also saves the page in both sizes and themes. */
export async function screenshot(page, name) {
  for (const [device, size] of Object.entries({ phone: PHONE, laptop: LAPTOP })) {
    await page.setViewportSize(size);
    assert.ok((await page.locator("html").evaluate((html) => html.scrollWidth)) <= size.width, `${name} is too wide`);
    for (const colorScheme of process.env.SCREENSHOTS ? ["dark", "light"] : []) {
      await page.emulateMedia({ colorScheme });
      const path = join(process.env.SCREENSHOTS, `${name}-${device}-${colorScheme}.png`);
      await page.screenshot({ path, fullPage: size === PHONE });
    }
  }
}
