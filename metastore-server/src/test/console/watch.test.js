import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { answer, click, expectText, fill, objectsToLeaving, open, screenshot, submit } from "./support/browser.js";
import { eventually, Member } from "./support/member.js";

const FLAGS = ["--enable-console", "--max-txn-ops=6000"];
const member = await Member.create();
before(() => member.start(FLAGS));
after(() => member.destroy());

async function watchPrefix(t, prefix, state = "Live") {
  const page = await open(t, member, "watch");
  await fill(page, "Key", prefix);
  await click(page, "Start");
  await expectText(page, state);
  return page;
}

const numbered = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}${i}`);
const shownKeys = (page) => page.locator("td a").allTextContents();

async function compactPastOtherWrites() {
  await member.put("/elsewhere", "");
  const revision = await member.put("/elsewhere", "");
  await member.call("kv/compaction", { revision });
  return revision;
}

test("a pause holds the view, and a compaction takes none of its events", async (t) => {
  const page = await watchPrefix(t, "/services/");
  await member.put("/services/api", '{"healthy":true}');
  await expectText(page, "1 received");
  await compactPastOtherWrites();
  await click(page, "Pause");
  await member.delete("/services/api");
  await member.put("/services/search", '{"healthy":false}');
  await expectText(page, "2 since the pause");
  await compactPastOtherWrites();
  assert.deepEqual(await shownKeys(page), ["/services/api"]);
  await click(page, "Resume");
  assert.deepEqual(await page.locator("td .badge").allTextContents(), ["Put", "Delete", "Put"]);
  await screenshot(page, "watch");
});

test("Back returns to the log, which has advanced by progress notifications", async (t) => {
  const page = await open(t, member, "watch");
  // Notes the latest revision that the page has read.
  await page.evaluate(`{
    const parse = JSON.parse;
    JSON.parse = (text) => ((window.seen = parse(text).result?.header.revision ?? window.seen), parse(text));
  }`);
  await fill(page, "Key", "/quiet/");
  await click(page, "Start");
  await expectText(page, "Live");
  await member.put("/quiet/first", "");
  const revision = await compactPastOtherWrites();
  await page.waitForFunction((expected) => globalThis.seen === expected, revision);
  await page.getByRole("link", { name: "/quiet/first" }).click();
  await expectText(page, "Mod revision");
  await member.put("/quiet/second", "");
  await page.goBack();
  await expectText(page, "2 received");
  assert.deepEqual(await shownKeys(page), ["/quiet/second", "/quiet/first"]);
  assert.equal(await page.getByText(/gap/i).count(), 0);
});

test("a watch runs on while another page is open, until it is stopped", async (t) => {
  const page = await watchPrefix(t, "/away/");
  await member.put("/away/first", "");
  await page.getByRole("link", { name: "/away/first" }).click();
  await expectText(page, "Mod revision");
  const url = page.url();
  await member.put("/away/second", "");
  await compactPastOtherWrites();
  assert.equal(page.url(), url);
  await page.getByRole("link", { name: "Watch" }).click();
  await expectText(page, "2 received");
  assert.equal(await page.getByText(/gap/i).count(), 0);

  const streamEnded = page.waitForEvent("requestfailed", (request) => request.url().endsWith("v3/watch"));
  await click(page, "Stop");
  await streamEnded;
  await member.put("/away/third", "");
  await screenshot(page, "stopped");
  await click(page, "Continue");
  await expectText(page, "3 received");
});

test("the log names what it watches, and a reload on another page asks before it ends the watch", async (t) => {
  const page = await watchPrefix(t, "/named/ ");
  await fill(page, "Key", "/other/");
  await page.getByRole("heading", { name: String.raw`Prefix /named/\x20` }).waitFor();
  await expectText(page, "Key ends with a space");
  assert.equal(await objectsToLeaving(page), false, "the Watch page continues after a reload");
  await page.getByRole("link", { name: "Leases" }).click();
  await expectText(page, "No leases to show");
  await answer(page, false, () => page.evaluate("location.reload()"));
  await page.getByRole("link", { name: "Watch" }).click();
  await click(page, "Stop");
  await page.getByRole("link", { name: "Leases" }).click();
  await expectText(page, "No leases to show");
  assert.equal(await objectsToLeaving(page), false, "the watch is stopped");
});

test("compacted revisions appear as a gap, and the watch goes on", async (t) => {
  const revision = await compactPastOtherWrites();
  await member.put("/gap/after", "");
  const page = await open(t, member, "watch?prefix=/gap/&from=1");
  await expectText(page, `Gap: revisions 1 to ${revision - 1} have been compacted`);
  await expectText(page, "/gap/after");
  await screenshot(page, "gap");
});

test("all events of a pause can be read, also after a reload", async (t) => {
  const page = await watchPrefix(t, "/many/");
  await click(page, "Pause");
  const keys = numbered("/many/", 250);
  await member.putAll(keys);
  await click(page, "Resume");
  await page.reload();
  await expectText(page, "250 received");
  const newest = await shownKeys(page);
  await click(page, "Older");
  assert.deepEqual([...newest, ...(await shownKeys(page))].reverse(), keys);
});

test("a full log offers its dropped events again, and then waits for the user", async (t) => {
  const page = await watchPrefix(t, "/flood/");
  for (const batch of ["a", "b"]) await member.putAll(numbered(`/flood/${batch}`, 5001));
  await expectText(page, "The oldest 2 events are no longer in the log");
  const readAgain = page.getByRole("button", { name: "Read again" });
  await readAgain.click();
  await expectText(page.getByRole("dialog"), "If they have been compacted, you cannot read them again");
  await screenshot(page, "read-again");
  await submit(page, "Cancel");
  await expectText(page, "10,002 received");
  await readAgain.click();
  await submit(page, "Replace");
  await expectText(page, "The log is full");
  await member.put("/flood/last", "");
  await click(page, "Clear and continue");
  await expectText(page, "10,003 received");
  assert.deepEqual(await shownKeys(page), ["/flood/last"]);
});

test("of seven tabs that watch over HTTP/1.1 four say that they poll, and another shows a healthy member", async (t) => {
  const tabs = [];
  for (let i = 0; i < 7; i++) tabs.push(await watchPrefix(t, "/tabs/", /^(Live|Polling)$/));
  await expectText(await open(t, member), "no alarms");
  await member.put("/tabs/news", "");
  for (const tab of tabs) await expectText(tab, "1 received");

  /** Waits until three tabs stream and the others poll. Returns one of each. */
  const settle = () =>
    eventually(async () => {
      const states = await Promise.all(tabs.map((tab) => tab.getByRole("status").textContent()));
      assert.deepEqual(
        states.toSorted(),
        tabs.map((_, i) => (i < 3 ? "Live" : "Polling")),
      );
      return ["Live", "Polling"].map((state) => tabs[states.indexOf(state)]);
    });
  const [streaming, polling] = await settle();
  await expectText(polling, "can lose events to a compaction");
  await screenshot(polling, "polling");
  await streaming.goto("about:blank");
  tabs.splice(tabs.indexOf(streaming), 1);
  await settle();
});

test("a frozen member makes the pages stale, and the watch outlives a restart", async (t) => {
  const overview = await open(t, member);
  await expectText(overview, "no alarms");
  const page = await watchPrefix(t, "/restart/");
  await member.frozen(async () => {
    await expectText(page.getByRole("status"), "Stale");
    await expectText(overview, "The member is not responding");
    assert.equal(await overview.getByText("no alarms").count(), 0);
    await screenshot(page, "stale");
    await member.kill();
  });
  await member.start(FLAGS);
  await member.put("/restart/after", "");
  await expectText(page, "/restart/after");
  await expectText(page.getByRole("status"), "Live");
});

test("revisions that a recovery has skipped are not called compacted", async (t) => {
  const last = Number(await member.put("/skipped", "before"));
  await member.kill();
  await member.start([...FLAGS, "--force-new-cluster"]); // This skips revisions as a restore does, in one process.
  const next = await member.put("/skipped", "after");
  const page = await open(t, member, `watch?key=/skipped&from=${last + 5}`);
  await expectText(page, `Gap: revisions ${last + 5} to ${next - 2} were skipped by a restore or a force`);
  await expectText(page, "1 received");
  await screenshot(page, "skipped");

  await page.getByRole("link", { name: "/skipped" }).click();
  await fill(page, "Up to revision", String(last + 5));
  await click(page, "Show");
  const history = page.getByRole("region", { name: "History" });
  await expectText(history, `revisions ${last + 1} to ${next - 2} were skipped`);
  assert.deepEqual(await history.locator("pre").allTextContents(), ["before"]);
  await screenshot(page, "skipped-history");

  await member.call("kv/compaction", { revision: next });
  await page.evaluate(`location.hash = "watch?key=/skipped&from=${last}"`);
  await submit(page, "Replace");
  await expectText(page, `revisions ${last} to ${next - 1} were compacted or skipped`);
});
