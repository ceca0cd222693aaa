// These tests run in Chromium, and in Firefox behind a proxy that terminates TLS.
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import {
  click,
  expectNoText,
  expectText,
  fill,
  launchFirefox,
  logIn,
  newWindow,
  objectsToLeaving,
  open,
  submit,
} from "./support/browser.js";
import { base64, eventually, Member } from "./support/member.js";
import { startNginx } from "./support/nginx.js";

const FLAGS = ["--enable-console", "--bcrypt-cost=4"];
const PASSWORD = "test-password";
const cluster = await Promise.all(["meta-1", "meta-2"].map((name) => Member.create(name)));
const [member] = cluster;

const tokenOf = async (name) => (await member.call("auth/authenticate", { name, password: PASSWORD })).token;
const read = (each, token) => each.call("kv/range", { key: base64("/vault/payroll") }, token);

/** Members reject the user's tokens with the same error as after their expiry. */
const expireLogins = (name) => member.call("auth/user/changepw", { name, password: PASSWORD });

let firefox, openInFirefox, proxies;

/** Each function takes the test, the page's hash and the index of a member. */
const BROWSERS = Object.entries({
  Chromium: (t, hash, index = 0) => open(t, cluster[index], hash),
  Firefox: (t, hash, index = 0) => openInFirefox(t, proxies[index], hash),
});

/** @param check takes the test, a function that opens a tab, and the browser's name */
function testInEachBrowser(title, check) {
  for (const [name, openTab] of BROWSERS) test(`${title}, in ${name}`, (t) => check(t, openTab, name));
}

/** For tests that share a change to the cluster. The function prepares a browser, and returns the check of the outcome. */
async function prepareEachBrowser(prepare) {
  const checks = await Promise.all(BROWSERS.map(([name, openTab]) => prepare(openTab, name)));
  return async (t, title) => {
    for (const [i, [name]] of BROWSERS.entries()) await t.test(`${title}, in ${name}`, checks[i]);
  };
}

async function startCluster() {
  await Promise.all(cluster.map((each) => each.start(FLAGS, cluster)));
  await member.call("auth/role/add", { name: "tenant" });
  for (const [name, role] of Object.entries({ root: "root", admin: "root", tenant: "tenant" })) {
    await member.call("auth/user/add", { name, password: PASSWORD });
    await member.call("auth/user/grant", { user: name, role });
  }
  for (const range of [{ key: base64("/motd") }, { key: base64("/team/"), range_end: base64("/team0") }]) {
    await member.call("auth/role/grant", { name: "tenant", perm: { permType: "READ", ...range } });
  }
  await member.put("/team/readme", "");
  await member.put("/vault/payroll", "classified");
}

async function startFirefox() {
  firefox = await launchFirefox();
  openInFirefox = await newWindow(firefox, { ignoreHTTPSErrors: true });
  proxies = await Promise.all(cluster.map((each) => startNginx(each, { tls: true })));
}

before(() => Promise.all([startCluster(), startFirefox()]));
after(async () => {
  await Promise.all([firefox?.close(), ...(proxies ?? []).map(({ stop }) => stop())]);
  await Promise.all(cluster.map((each) => each.destroy()));
});

async function enableAuth() {
  await member.call("auth/enable");
  member.headers.Authorization ??= await tokenOf("root");
}

async function openAs(user, opening) {
  const page = await opening;
  await logIn(page, user, PASSWORD);
  await expectText(page.getByRole("banner"), user);
  return page;
}

const tokenIn = (page) => page.evaluate("sessionStorage.getItem('metastore-token')");
const goTo = (page, name) => page.getByRole("navigation").getByRole("link", { name }).click();
const textsOf = (page, selector) => page.locator(selector).allTextContents();
const expectTexts = (page, selector, texts) =>
  eventually(async () => assert.deepEqual(await textsOf(page, selector), texts));

/** Goes Back, and waits until the page has been built anew. */
async function goBack(page) {
  await page.evaluate(`new Promise((resolve) => {
    addEventListener("hashchange", () => resolve(), { once: true });
    history.back();
  })`);
  if (await tokenIn(page)) await expectNoText(page, "Loading…");
}

/** Checks the markup, whether visible or not, the contents of all fields, the URL and the browser's storage. */
async function assertShowsNoSecret(page) {
  const kept = await page.locator("html").evaluate((html) => {
    const { location, localStorage, sessionStorage } = html.ownerDocument.defaultView;
    const fields = Array.from(html.querySelectorAll("input, textarea"), ({ value }) => value);
    return JSON.stringify([html.outerHTML, fields, location.href, { ...localStorage }, { ...sessionStorage }]);
  });
  assert.doesNotMatch(kept, /vault|payroll|classified/);
}

async function expectLoginPrompt(page) {
  await page.bringToFront();
  await expectText(page, "Log in to MetaStore");
  await assertShowsNoSecret(page);
}

describe("without auth", () => {
  testInEachBrowser("a second Enter confirms no conflict and no warning", async (t, openTab, name) => {
    const key = `/contended/${name}`;
    const first = await member.put(key, "first");
    await member.put(key, "second");
    const page = await openTab(t, `keys?key=${key}`);
    const dialog = page.getByRole("dialog");
    async function pressEnterTwice(label, message) {
      const stored = await member.get(key);
      await dialog.getByRole("button", { name: label, exact: true }).press("Enter");
      await expectText(dialog, message);
      await dialog.evaluate((element) => element.addEventListener("submit", () => (globalThis.submitted = true)));
      await page.evaluate("globalThis.submitted = false");
      await page.keyboard.press("Enter");
      assert.equal(await page.evaluate("submitted"), false, `the second Enter after ${label}`);
      assert.deepEqual(await member.get(key), stored);
    }
    const conflict = async (value) => `the key was written at revision ${await member.put(key, value)}`;

    await click(page, `Rev ${first}`);
    await click(page, "Restore this version");
    await pressEnterTwice("Restore", await conflict("theirs"));
    await pressEnterTwice("Restore anyway", await conflict('{"theirs":1}'));
    await submit(page, "Cancel");
    await expectText(page, "Version 4, compared");

    await click(page, "Edit");
    await fill(page, "Value", "{");
    await pressEnterTwice("Save", "the new one is not");
    await submit(page, "Save anyway");
    await expectText(page, "Version 5, compared");

    await click(page, "Delete");
    await pressEnterTwice("Delete", await conflict("theirs"));
    await submit(page, "Delete anyway");
    assert.equal(await member.get(key), undefined);
  });

  testInEachBrowser("invisible characters open as text, which is saved as typed", async (t, openTab, name) => {
    const key = `/typed/${name}`;
    const original = "⚠️ \x1b[1m\u00a0\u2028 maintenance";
    await member.put(key, original);
    const page = await openTab(t, `keys?key=${key}`);
    await click(page, "Edit");
    await expectText(page.getByRole("dialog"), "The text has invisible characters");
    await page.keyboard.press("Control+End");
    await page.keyboard.type(String.raw`\\x`);
    await submit(page, "Save");
    assert.equal((await member.get(key)).value, base64(original + String.raw`\\x`));
  });

  testInEachBrowser("each queue marks its oldest key, until it is deleted", async (t, openTab, name) => {
    const prefix = `/locks/${name}/`;
    const [x, y, z] = name === "Chromium" ? ["c1", "c2", "c3"] : ["f1", "f2", "f3"];
    for (const id of [x, y, z]) await member.call("lease/grant", { ID: parseInt(id, 16), TTL: 600 });
    const enqueue = (lock, id) => member.put(`${prefix}${lock}/${id}`, "", parseInt(id, 16));
    for (const [lock, id] of [
      ["b", z],
      ["a", y],
      ["b", x],
      ["a", x],
      ["c", x],
    ])
      await enqueue(lock, id);
    const page = await openTab(t, `keys?delimiter=&prefix=${prefix}`);
    const expectKeys = (selector, ...keys) =>
      expectTexts(
        page,
        selector,
        keys.map((key) => prefix + key),
      );
    const [all, oldest] = ["[role=treeitem] code", '[role=treeitem]:has(.badge:text-is("Oldest")) code'];
    await page.getByTitle(`${prefix}c/${x}`).waitFor();
    assert.deepEqual(await textsOf(page, "[role=tree] .badge"), ["Oldest", "Oldest", "Oldest"]);
    await expectKeys(all, `a/${y}`, `a/${x}`, `b/${z}`, `b/${x}`, `c/${x}`);
    await expectKeys(oldest, `a/${y}`, `b/${z}`, `c/${x}`);

    // A client that locks again has the same key, at the end of the queue.
    await member.delete(`${prefix}a/${y}`);
    await enqueue("a", y);
    await member.delete(`${prefix}c/${x}`);
    await expectKeys(oldest, `a/${x}`, `b/${z}`);

    await fill(page, "Prefix", `${prefix}b/${x}`);
    await click(page, "List");
    await expectKeys(all, `b/${x}`);
    assert.deepEqual(await textsOf(page, oldest), [], "the only listed key is a waiter's");
  });

  testInEachBrowser("a lease's keys are found by each form of its ID", async (t, openTab, name) => {
    const digit = name === "Chromium" ? 1 : 2;
    const page = await openTab(t, "leases");
    for (const [ID, text] of [
      [`123456789012345${digit}`, `123456789012345${digit}`],
      [String(BigInt(`0x123456789012345${digit}`)), `123456789012345${digit}`],
      [String(-BigInt(`0x138${digit}`)), `-00000000000138${digit}`],
      [String(-BigInt(`0x694d77aa9e38260${digit}`)), `-694d77aa9e38260${digit}`],
    ]) {
      await member.call("lease/grant", { ID, TTL: 600 });
      await member.put(`/leased/${ID}`, "", ID);
      await fill(page, "Lease ID", text);
      await click(page, "Search");
      await expectText(page, `/leased/${ID}`);
    }
  });

  testInEachBrowser("a recreated key returns to the search results", async (t, openTab) => {
    const keys = ["/phoenix/a", "/phoenix/b", "/phoenix/c"];
    await member.putAll(keys);
    const page = await openTab(t, "keys?search=phoenix");
    await expectText(page, "Done: 3 found");
    await member.delete(keys[1]);
    await expectText(page, "Done: 2 found");
    await member.put(keys[1], "");
    await expectText(page, "Done: 3 found");
    assert.deepEqual(await textsOf(page, "li"), keys);
  });

  testInEachBrowser("a watch's preview ends with a whole character", async (t, openTab, name) => {
    const from = await member.put(`/preview/${name}`, `a${"😀".repeat(40)}`);
    const page = await openTab(t, `watch?key=/preview/${name}&from=${from}`);
    await expectText(page, "1 received");
    assert.deepEqual(await textsOf(page, "td > code"), [`a${"😀".repeat(30)}…`]);
  });

  testInEachBrowser("a key's Watch button asks before it discards a log", async (t, openTab, name) => {
    const key = `/asked/${name}/key`;
    const page = await openTab(t, `watch?prefix=/asked/${name}/&from=${await member.put(key, "")}`);
    async function watchKey(answer) {
      await page.getByRole("link", { name: key }).click();
      await click(page, "Watch");
      await expectText(page.getByRole("dialog"), "Replace the log?");
      await submit(page, answer);
    }
    await watchKey("Cancel");
    await expectText(page, "1 received");
    await watchKey("Replace");
    await expectText(page, "No events yet");
    assert.match(page.url(), /#watch\?key=/);
  });
});

test("auth is enabled", async (t) => {
  const check = await prepareEachBrowser(async (openTab) => {
    const page = await openTab(t, "watch?prefix=/vault/&from=1");
    await expectText(page, "classified");
    await click(page, "Stop");
    // Unlike an open value, the tree makes no further requests.
    await goTo(page, "Keys");
    await expectText(page, "vault/");
    await expectText(page, "Auth disabled");
    return async () => {
      await expectLoginPrompt(page);
      assert.equal(await page.getByText("Auth disabled").count(), 0);
      await logIn(page, "tenant", PASSWORD);
      await goTo(page, "Watch");
      await expectText(page, "Start a watch");
    };
  });
  const editing = await open(t, member, "watch?key=/vault/payroll&from=1");
  await editing.getByRole("link", { name: "/vault/payroll" }).click();
  await click(editing, "Edit");
  await fill(editing, "Value", "classified draft");
  await enableAuth();
  await check(t, "an open page loses its keys and its badge");

  await t.test("only the root role gets the draft and the earlier pages", async () => {
    await expectLoginPrompt(editing);
    await logIn(editing, "tenant", PASSWORD);
    await expectText(editing, "team/");
    await assertShowsNoSecret(editing);
    assert.equal(await objectsToLeaving(editing), false);
    await goBack(editing);
    await expectText(editing, "Start a watch");
    await assertShowsNoSecret(editing);
    await click(editing, "Log out");
    await logIn(editing, "admin", PASSWORD);
    await submit(editing, "Save");
    assert.equal((await member.get("/vault/payroll")).value, base64("classified draft"));
  });
});

describe("with auth", () => {
  before(() => member.headers.Authorization ?? enableAuth());

  testInEachBrowser("an expired login leaves no dialog, and only its user gets the draft back", async (t, openTab) => {
    await member.put("/vault/payroll", "classified");
    const page = await openAs("admin", openTab(t, "keys?key=/vault/payroll"));
    for (const dialog of ["Edit", "Delete"]) {
      await click(page, dialog);
      await expireLogins("admin");
      await expectLoginPrompt(page);
      await logIn(page, "admin", PASSWORD);
    }
    await click(page, "Edit");
    await fill(page, "Value", "classified draft");
    await expireLogins("admin");
    await expectLoginPrompt(page);
    assert.equal(await objectsToLeaving(page), true);
    await logIn(page, "tenant", PASSWORD);
    await expectText(page, "team/");
    await assertShowsNoSecret(page);
    assert.equal(await objectsToLeaving(page), false, "another user's draft must not cause a prompt");
    await click(page, "Log out");
    await logIn(page, "admin", PASSWORD);
    await submit(page, "Save");
    assert.equal((await member.get("/vault/payroll")).value, base64("classified draft"));
  });

  testInEachBrowser("Back shows a user's earlier pages to no other user", async (t, openTab) => {
    const page = await openAs("admin", openTab(t, "keys?search=payroll"));
    await click(page, "/vault/payroll");
    await click(page, "Watch");
    await expectText(page, "Live");
    await goTo(page, "Leases");
    await fill(page, "Lease ID", "5ec2e7");
    await click(page, "Search");
    await goTo(page, "Overview");
    await click(page, "Log out");
    await expectLoginPrompt(page);
    await goBack(page);
    assert.match(page.url(), /#leases$/, "without a login");
    await logIn(page, "admin", PASSWORD);
    await eventually(async () => assert.equal(await page.getByLabel("Lease ID").inputValue(), "5ec2e7"));

    await click(page, "Log out");
    await logIn(page, "tenant", PASSWORD);
    for (const text of ["Start a watch", "team/"]) {
      await goBack(page);
      await assertShowsNoSecret(page);
      await expectText(page, text);
      await assertShowsNoSecret(page);
    }
  });

  testInEachBrowser("a restricted user's default watch has a readable prefix", async (t, openTab) => {
    const page = await openAs("tenant", openTab(t, "watch"));
    assert.equal(await page.getByLabel("Key", { exact: true }).inputValue(), "/team/");
    await click(page, "Start");
    await expectText(page, "Live");
  });

  testInEachBrowser("a logout ends its user's logins on all members, but no token of a program", async (t, openTab) => {
    const program = await tokenOf("admin");
    const departed = await openAs("admin", openTab(t, "keys", 1));
    const departedToken = await tokenIn(departed);
    await departed.evaluate("sessionStorage.clear()");
    await departed.goto("about:blank");
    const idle = await openAs("admin", openTab(t, "keys", 1));
    await expectText(idle, "vault/");
    const watching = await openAs("admin", openTab(t, "watch?prefix=/vault/", 1));
    await expectText(watching, "Live");
    await member.put("/vault/payroll", "classified");
    await expectText(watching, "classified");
    for (const each of cluster) await read(each, departedToken);

    const page = await openAs("admin", openTab(t, "keys?key=/vault/payroll"));
    await expectText(page, "classified");
    await click(page, "Log out");

    for (const tab of [page, watching, idle]) await expectLoginPrompt(tab);
    for (const each of cluster) {
      await eventually(() => assert.rejects(read(each, departedToken), /invalid auth token/));
      await read(each, program);
    }
    await logIn(idle, "tenant", PASSWORD);
    await expectText(idle, "team/");
    await watching.bringToFront();
    await logIn(watching, "admin", PASSWORD);
    await expectText(watching, "1 received");
  });

  testInEachBrowser("a logout ends no login of another user in the same browser", async (t, openTab) => {
    const other = await openAs("tenant", openTab(t, "keys"));
    const token = await tokenIn(other);
    // The page's listener has run when this one does.
    await other.evaluate(`addEventListener("storage", ({ key }) => (globalThis.notified ||= key.includes("logout")))`);
    const page = await openAs("admin", openTab(t, "keys"));
    await click(page, "Log out");
    await expectLoginPrompt(page);
    await other.bringToFront();
    await other.waitForFunction(() => globalThis.notified);
    assert.equal(await tokenIn(other), token);
    await member.call("kv/range", { key: base64("/team/readme") }, token);
    await expectText(other, "team/");
  });

  test("a member stops and restarts", async (t) => {
    const keys = [1, 2, 3, 4, 5, 6].map((number) => `/vault/events/${number}`);
    const paused = [];
    const checkEvents = await prepareEachBrowser(async (openTab) => {
      const page = await openAs("admin", openTab(t, "watch?prefix=/vault/events/", 1));
      await expectText(page, "Live");
      await click(page, "Pause");
      paused.push(page);
      return async () => {
        await expectLoginPrompt(page);
        await logIn(page, "tenant", PASSWORD);
        await expectText(page, "Start a watch");
        await assertShowsNoSecret(page);
        await click(page, "Log out");
        await logIn(page, "admin", PASSWORD);
        await expectText(page, "7 received");
        await click(page, "Resume");
        assert.deepEqual(await textsOf(page, "td a"), [...keys, "/vault/events/later"].reverse());
        assert.equal(await page.getByText(/gap/i).count(), 0);
      };
    });
    let revision;
    for (const key of keys) revision = await member.put(key, "classified");
    for (const page of paused) await expectText(page, "6 since the pause");
    await member.call("kv/compaction", { revision });
    const checkLogout = await prepareEachBrowser(async (openTab) => {
      const page = await openAs("tenant", openTab(t, "keys", 1));
      return async () => {
        await click(page, "Log out");
        await expectText(page, "members may accept it until it expires");
      };
    });

    await cluster[1].kill();
    await checkLogout(t, "a logout warns that its logins stay valid");
    await cluster[1].start(FLAGS, cluster);
    // A token survives the restart if the member replays its login from the Raft log.
    await expireLogins("admin");
    await member.put("/vault/events/later", "classified");
    await checkEvents(t, "a login that ends loses no event");
  });
});
