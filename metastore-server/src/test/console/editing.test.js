import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { answer, click, expectNoText, expectText, fill, open, screenshot, submit } from "./support/browser.js";
import { base64, Member } from "./support/member.js";
import { startNginx } from "./support/nginx.js";

const member = await Member.create();
before(() => member.start(["--enable-console"]));
after(() => member.destroy());

const assertStored = async (key, value) => assert.equal((await member.get(key)).value, base64(value));
const draftOf = (page) => page.getByLabel("Value", { exact: true }).inputValue();

async function edit(t, key, draft, site = member) {
  await member.put(key, "original");
  const page = await open(t, site, "leases");
  await page.goto(page.url().replace("leases", `keys?key=${key}`));
  await click(page, "Edit");
  await fill(page, "Value", draft);
  return page;
}

/** Lets the next write reach the member, but not its response the page. */
const loseResponse = (page) =>
  page.route("**/v3/kv/txn", (route) => route.fetch().then(() => route.abort()), { times: 1 });

test("Cancel, Escape, a reload and Back ask before they discard a draft", async (t) => {
  const page = await edit(t, "asked", "draft");
  const url = page.url();
  const escape = () => page.keyboard.press("Escape");
  const back = () => page.evaluate("history.back()");
  for (const leave of [() => click(page, "Cancel"), escape, escape, () => page.evaluate("location.reload()"), back]) {
    await answer(page, false, leave);
    assert.equal(await draftOf(page), "draft");
  }
  await page.waitForURL(url);
  await answer(page, true, back);
  await expectText(page, "No leases to show");
  await expectNoText(page, "Edit key");
});

test("an unchanged editor closes without a question", async (t) => {
  const page = await edit(t, "unchanged", "original");
  await click(page.getByRole("dialog"), "Hex");
  await submit(page, "Cancel"); // Playwright answers a question with No.
  await click(page, "Edit");
  await page.goBack();
  await expectNoText(page, "Edit key");
});

test("text that is typed during a slow save stays in the editor", async (t) => {
  const page = await edit(t, "slow", "sent");
  await member.frozen(async () => {
    await click(page, "Save");
    await fill(page, "Value", "sent, and more");
  });
  await expectText(page, "without what you have typed since");
  await assertStored("slow", "sent");
  await submit(page, "Save");
  await assertStored("slow", "sent, and more");
});

test("the editor saves text as typed, and says what the other modes do", async (t) => {
  await member.put("banner", '{"banner":"⚠️ maintenance"}');
  const page = await open(t, member, "keys?key=banner");
  const dialog = page.getByRole("dialog");
  await click(page, "Edit");
  await expectText(dialog, "The text has invisible characters, which Escaped shows.");
  await screenshot(page, "editor-text");
  const typed = String.raw`{"dir":"C:\\temp"}`;
  await fill(page, "Value", typed);
  await expectNoText(dialog, "invisible characters");
  await click(dialog, "Hex");
  await expectText(dialog, "Each pair of hex digits is saved as one byte");
  await click(dialog, "Text");
  await submit(page, "Save");
  await assertStored("banner", typed);

  await click(page, "New key");
  await fill(page, "Key", String.raw`C:\\temp`);
  await expectText(dialog, String.raw`In a key, \\ is saved as one backslash`);
  await click(dialog, "Escaped");
  await expectText(dialog, /^\\\\ is saved as one backslash/);
  await screenshot(page, "editor-escaped");
  await answer(page, true, () => click(page, "Cancel"));
});

/** Clicks the dialog's button, and returns the route of its write, which has not reached the member. */
async function holdWrite(page, name) {
  const { promise, resolve } = Promise.withResolvers();
  await page.route("**/v3/kv/txn", (route) => resolve(route), { times: 1 });
  await click(page.getByRole("dialog"), name);
  return promise;
}

test("Cancel says that a sent write may still apply, and shows its outcome", async (t) => {
  const page = await edit(t, "sent", "mine");
  const save = await holdWrite(page, "Save");
  assert.match(await answer(page, true, () => click(page, "Cancel")), /may still be applied/);
  await expectText(page, "sent: Your change had already been sent, and may still be applied.");
  await screenshot(page, "in-flight");
  await save.continue();
  await expectText(page, "sent: Your change had already been sent, and was applied.");
  await assertStored("sent", "mine");
  await expectText(page, "Version 2, compared with version 1");

  await click(page, "Delete");
  const deletion = await holdWrite(page, "Delete");
  await submit(page, "Cancel");
  await expectText(page, "may still be applied");
  await page.getByRole("link", { name: "Leases" }).click();
  const revision = await member.put("sent", "theirs");
  await deletion.continue();
  await expectText(page, `sent: Conflict: the key was written at revision ${revision}. Your change was not applied.`);
  await screenshot(page, "late-outcomes");
  await page.getByRole("button", { name: "Dismiss" }).first().click();
  await click(page, "Dismiss");
  await expectNoText(page, "Your change");
});

test("repeating a save or a deletion whose response was lost succeeds", async (t) => {
  const page = await edit(t, "lost", "mine");
  await loseResponse(page);
  await click(page, "Save");
  await expectText(page, "The change may have been applied");
  await screenshot(page, "lost-response");
  await submit(page, "Save");
  await expectText(page, "Version 2, compared with version 1");

  await click(page, "Delete");
  await loseResponse(page);
  await click(page.getByRole("dialog"), "Delete");
  await expectText(page, "The change may have been applied");
  await submit(page, "Delete");
});

test("a conflict after a lost response does not deny the earlier attempt", async (t) => {
  const page = await edit(t, "overtaken", "mine");
  await loseResponse(page);
  await click(page, "Save");
  await expectText(page, "The change may have been applied");
  await member.put("overtaken", "theirs");
  await click(page, "Save");
  await expectText(page, "Your earlier attempt may have been applied");
  await assertStored("overtaken", "theirs");
});

test("nginx with the manual's configuration carries a watch and a large value, and its 504 is no refusal", async (t) => {
  const proxy = await startNginx(member, { timeout: "3s" });
  t.after(proxy.stop);
  const watching = await open(t, proxy, "watch?key=proxied");
  await expectText(watching, "Live");
  const page = await edit(t, "proxied", "late", proxy);
  await member.frozen(async () => {
    await click(page, "Save");
    await expectText(page, "The change may have been applied. HTTP status 504");
  });
  await submit(page, "Save");
  await expectText(watching, "late");

  // In base64, this exceeds nginx's default limit of 1 MiB.
  const large = `${"x".repeat(99)}\n`.repeat(8000);
  const revision = await member.put("large", large);
  await member.delete("large");
  await page.goto(page.url().replace("proxied", "large"));
  await click(page, `Rev ${revision}`);
  await click(page, "Restore this version");
  await submit(page, "Restore");
  await assertStored("large", large);
});

test("an oversized save names the limit, and keeps the draft", async (t) => {
  const page = await edit(t, "oversized", "");
  // These exceed the limits of the request, of the gRPC message and of the HTTP body.
  for (const mebibytes of [1.6, 2.1, 3]) {
    await page.getByLabel("Value", { exact: true }).evaluate(
      (area, length) => {
        area.style.display = "none"; // Its layout would take seconds.
        area.value = "x".repeat(length);
      },
      mebibytes * 2 ** 20,
    );
    await click(page, "Save");
    await expectText(page, `has ${mebibytes.toFixed(1)} MiB, which is more than the member's --max-request-bytes`);
  }
  await assertStored("oversized", "original");
});
