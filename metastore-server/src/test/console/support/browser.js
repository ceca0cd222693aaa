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
 * This channel drives a stock Firefox, through WebDriver BiDi. It holds Playwright back: version 1.65 sends
 * `emulation.setMediaFeaturesOverride`, which Firefox ESR 153 rejects.
 */
export const launchFirefox = () =>
  firefox.launch({ channel: "moz-firefox", executablePath: findOnPath("firefox-esr", "firefox"), headless: true });

export const browser = await chromium.launch({
  executablePath: findOnPath("chromium"),
  headless: true,
  chromiumSandbox: process.getuid?.() !== 0,
  args: [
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

let window;

/** Opens the console in a new tab, which has no token. A script error or a policy violation fails the test. */
export async function open(t, member, hash = "") {
  window ??= await newWindow(browser, member.tlsOptions);
  return openIn(window, t, member, hash);
}

export async function newWindow(browser, options) {
  const window = await browser.newContext({ viewport: LAPTOP, ...options });
  await window.newPage(); // Keeps the window open between tests; creating one is slow.
  return window;
}

/** Like {@link open}, in a window of any browser. */
export async function openIn(window, t, member, hash = "") {
  const page = await window.newPage();
  const problems = [];
  page.on("pageerror", (error) => problems.push(error.stack));
  page.on("console", (message) => /Content Security Policy/.test(message.text()) && problems.push(message.text()));
  t.after(async () => {
    await page.goto("about:blank"); // Unlike closing, this lets the page release its stream slot.
    await page.close();
    assert.deepEqual(problems, []);
  });
  await page.goto(`${member.url}/console#${hash}`);
  return page;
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

/** Runs the action, and fails unless the browser asks for a confirmation. */
export async function answer(page, accept, action) {
  const answered = page.waitForEvent("dialog").then((dialog) => (accept ? dialog.accept() : dialog.dismiss()));
  await Promise.all([answered, action()]);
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
