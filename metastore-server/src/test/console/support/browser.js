import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { after } from "node:test";
import { chromium } from "playwright-core";

const executablePath = process.env.PATH.split(delimiter)
  .map((directory) => join(directory, "chromium"))
  .find(existsSync);
assert.ok(executablePath, "chromium is not on PATH");

const browser = await chromium.launch({
  executablePath,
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

let window;

/** Opens the console in a new tab, which has no token. A script error or a policy violation fails the test. */
export async function open(t, member, hash = "") {
  if (!window) {
    window = await browser.newContext({ viewport: { width: 1280, height: 860 }, ...member.tlsOptions });
    await window.newPage(); // Keeps the window open between tests; creating one is slow.
  }
  const page = await window.newPage();
  const problems = [];
  page.on("pageerror", (error) => problems.push(error.stack));
  page.on("console", (message) => /Content Security Policy/.test(message.text()) && problems.push(message.text()));
  t.after(async () => {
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

export async function screenshot(page, name) {
  if (!process.env.SCREENSHOTS) return;
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}-${colorScheme}.png`) });
  }
}
