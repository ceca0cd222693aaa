import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { click, expectNoText, expectText, fill, logIn, open, screenshot, submit } from "./support/browser.js";
import { base64, eventually, Member } from "./support/member.js";

const cluster = await Promise.all(["meta-1", "meta-2", "meta-3"].map((name) => Member.create(name)));
const [member, second, third] = cluster;
before(() =>
  Promise.all([
    member.start(["--enable-console", "--traffic-sampling=1", "--bcrypt-cost=4", "--leader-priority=-7"], cluster),
    second.start(["--backup-dir=backup", "--leader-priority=-7"], cluster),
    third.start(["--leader-priority=-7"], cluster),
  ]),
);
after(() => Promise.all(cluster.map((each) => each.destroy())));

const region = (page, name) => page.getByRole("region", { name, exact: true });

test("the overview shows members, lag, size, request rates and alarms", async (t) => {
  const page = await open(t, member);
  await expectText(region(page, "Leader"), /^meta-\d$/);
  await expectText(region(page, "Database size"), "GiB quota");
  await expectText(region(page, "Backup age"), "by meta-2");
  for (const { name } of cluster) await expectText(page.getByRole("row", { name }), /^0$/);
  for (const { name } of cluster) await expectText(page.getByRole("row", { name }), /Level \d/);
  for (const { name } of cluster) await expectText(page.getByRole("row", { name }), /^-7$/);
  await eventually(async () => {
    await member.put("/load", "v");
    assert.match(await page.locator("main").textContent(), /Writes (0\.)?[1-9].*p99 \d/);
  });
  await screenshot(page, "overview");
  const alarm = { alarm: "NOSPACE", memberID: (await second.call("maintenance/status")).header.member_id };
  await member.call("maintenance/alarm", { ...alarm, action: "ACTIVATE" });
  await expectText(page, "Alarm NOSPACE on member meta-2");
  await member.call("maintenance/alarm", { ...alarm, action: "DEACTIVATE" });
});

test("a member without the flag loads no console class", async (t) => {
  await expectText(await open(t, second), "404 page not found");
  assert.ok(member.read("classes.log").includes("io.metastore.server.internal.features.console."));
  assert.ok(!second.read("classes.log").includes("io.metastore.server.internal.features.console."));
});

test("leases count down, list their keys and page", async (t) => {
  const { ID } = await member.call("lease/grant", { ID: "9223372036854775001", TTL: 600 });
  await member.put("/sessions/worker-1", "alive", ID);
  const page = await open(t, member, "leases");
  const timer = page.getByRole("row", { name: "7ffffffffffffcd9" }).getByRole("timer");
  const remaining = await timer.textContent();
  await timer.filter({ hasNotText: remaining }).waitFor();
  await click(page, "Show keys");
  await expectText(page, "/sessions/worker-1");
  await screenshot(page, "leases");
  await page.setViewportSize({ width: 375, height: 700 });
  assert.ok(await page.locator(".card:has(.leases)").evaluate((card) => card.scrollWidth <= card.clientWidth));
  await Promise.all(Array.from({ length: 50 }, (_, i) => member.call("lease/grant", { ID: i + 1, TTL: 600 })));
  await click(page, "Next");
  await timer.waitFor();
  assert.equal(await page.getByRole("timer").count(), 1);
});

test("traffic shows hot keys and clients", async (t) => {
  for (let i = 0; i < 7; i++) await member.get("/hot");
  const page = await open(t, member, "traffic");
  await expectText(region(page, "Most read").getByRole("row", { name: "/hot" }), /^7$/);
  await expectText(region(page, "Clients"), "127.0.0.1");
  await screenshot(page, "traffic");
});

test("a key links to its lease, whose list can be searched and drops deleted keys", async (t) => {
  const { ID } = await member.call("lease/grant", { ID: String(0xabcdef), TTL: 600 });
  for (const key of ["/held/a", "/held/b"]) await member.put(key, "", ID);
  const page = await open(t, member, "keys?key=/held/a");
  await expectText(page, /expires in (9m|10m) \d+s/);
  await screenshot(page, "leased-key");
  await page.getByRole("link", { name: "0000000000abcdef" }).click();
  await expectText(region(page, "Keys of lease 0000000000abcdef"), "/held/b");
  await member.delete("/held/b");
  await expectNoText(page, "/held/b");
  await fill(page, "Lease ID", "FCD9");
  await click(page, "Search");
  await expectText(page, "7ffffffffffffcd9");
  assert.equal(await page.getByRole("timer").count(), 1);
});

test("a lease is found by its decimal ID", async (t) => {
  for (const ID of ["-5000", "4096"]) await member.call("lease/grant", { ID, TTL: 600 });
  const page = await open(t, member, "leases?id=9223372036854775001");
  await expectText(region(page, "Keys of lease 7ffffffffffffcd9"), "/sessions/worker-1");
  // 32 is both a decimal ID and a part of a hex ID.
  const matches = { 4096: ["1000"], "-5000": ["ffffffffffffec78"], 32: ["20", "32"], "0x32": ["32"] };
  for (const [text, ids] of Object.entries(matches)) {
    await fill(page, "Lease ID", text);
    await click(page, "Search");
    const expected = ids.map((id) => id.padStart(16, "0"));
    await eventually(async () => assert.deepEqual(await page.locator(".leases code").allTextContents(), expected));
  }
});

test("enabling auth keeps a draft, and a logout ends a duplicated tab's token on all members", async (t) => {
  const page = await open(t, member, "keys");
  await click(page, "New key");
  await fill(page, "Key", "/drafted");
  await fill(page, "Value", "before auth");
  await member.call("auth/user/add", { name: "root", password: "secret" });
  await member.call("auth/user/grant", { user: "root", role: "root" });
  // The save is under way first, because the page notices by itself that auth is enabled.
  const save = Promise.withResolvers();
  await page.route("**/v3/kv/txn", save.resolve, { times: 1 });
  await click(page, "Save");
  const heldSave = await save.promise;
  await member.call("auth/enable");
  const admin = (await member.call("auth/authenticate", { name: "root", password: "secret" })).token;
  t.after(() => member.call("auth/disable", {}, admin));
  await heldSave.continue();
  await logIn(page, "root", "secret");
  await expectText(page, "the change was not applied");
  await submit(page, "Save");
  await expectText(page.locator("pre"), "before auth");

  const token = await page.evaluate(() => sessionStorage.getItem("metastore-token"));
  const [duplicate] = await Promise.all([page.waitForEvent("popup"), page.evaluate("void open(location.href)")]);
  t.after(() => duplicate.close());
  await expectText(duplicate, "before auth");
  const read = (each, credential) => each.call("kv/range", { key: base64("/drafted") }, credential);
  for (const each of cluster) await read(each, token);
  await click(page, "Log out");
  for (const tab of [page, duplicate]) await expectText(tab, "Log in to MetaStore");
  assert.equal(await duplicate.getByText(/before auth|may accept/).count(), 0);
  for (const each of cluster) {
    await read(each, admin); // This linearizable read also waits for the logout.
    await assert.rejects(read(each, token), /invalid auth token/);
  }
});

test("a refresh keeps the selection and the scroll position", async (t) => {
  const page = await open(t, member);
  await page.setViewportSize({ width: 375, height: 700 });
  const id = page.getByRole("row", { name: "meta-2" }).locator("code").first();
  await id.selectText();
  const view = () =>
    region(page, "Members").evaluate((card) => {
      const { defaultView } = card.ownerDocument;
      return [String(defaultView.getSelection()), card.scrollLeft, defaultView.scrollY];
    });
  await region(page, "Members").evaluate((card) => (card.scrollIntoView(), card.scrollTo(100, 0)));
  const before = await view();
  assert.ok(before.every(Boolean), String(before));
  await expectText(page, `Revision ${await member.put("/refresh", "")}`);
  assert.deepEqual(await view(), before);
});

test("the overview and a watch report the loss of a member, the quorum and their own member", async (t) => {
  const watching = await open(t, member, "watch?prefix=");
  await expectText(watching, "Live");
  const page = await open(t, member);
  await expectText(page, "no alarms");
  await third.destroy();
  await expectText(page.getByRole("alert"), "Member meta-3 is not responding");
  assert.equal(await page.getByText("no alarms").count(), 0);
  assert.doesNotMatch(await page.getByRole("row", { name: "meta-3" }).textContent(), /Follower|Leader/);
  await screenshot(page, "member-down");
  await second.destroy();
  await expectText(page, "No leader");
  await expectText(watching, "The member has no leader");
  await expectText(watching.getByRole("status"), "Stale");
  await member.destroy();
  await expectText(page.getByRole("alert"), "The member did not respond");
  await expectText(page.getByRole("row", { name: "meta-1" }), "No response");
  await expectText(region(page, "Leader"), "Alarms unknown");
  assert.doesNotMatch(await page.locator("tbody").textContent(), /Follower|Leader/);
  await screenshot(page, "outage");
});
