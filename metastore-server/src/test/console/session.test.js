import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { click, expectText, fill, launchFirefox, logIn, newWindow, open, openIn, submit } from "./support/browser.js";
import { base64, eventually, Member } from "./support/member.js";
import { startNginx } from "./support/nginx.js";

const PASSWORD = "test-password";
const cluster = await Promise.all(["meta-1", "meta-2"].map((name) => Member.create(name)));
const [member] = cluster;

const tokenOf = async (name) => (await member.call("auth/authenticate", { name, password: PASSWORD })).token;
const read = (each, token) => each.call("kv/range", { key: base64("/vault/payroll") }, token);

/** Members reject the user's tokens with the same error as after their expiry. */
const expireLogins = (name) => member.call("auth/user/changepw", { name, password: PASSWORD });

before(async () => {
  await Promise.all(cluster.map((each) => each.start(["--enable-console", "--bcrypt-cost=4"], cluster)));
  await member.call("auth/role/add", { name: "tenant" });
  for (const [name, role] of Object.entries({ root: "root", admin: "root", tenant: "tenant" })) {
    await member.call("auth/user/add", { name, password: PASSWORD });
    await member.call("auth/user/grant", { user: name, role });
  }
  const perm = { permType: "READ", key: base64("/team/"), range_end: base64("/team0") };
  await member.call("auth/role/grant", { name: "tenant", perm });
  await member.put("/team/readme", "");
  await member.call("auth/enable");
  member.headers.Authorization = await tokenOf("root");
});
after(() => Promise.all(cluster.map((each) => each.destroy())));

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

/** @param openTab takes the test, the index of a member and the page's hash */
async function testSessions(t, openTab) {
  async function openAsAdmin(t, index, hash) {
    const page = await openTab(t, index, hash);
    await logIn(page, "admin", PASSWORD);
    return page;
  }

  await t.test("an expired login leaves no dialog, and only its user gets the draft back", async (t) => {
    await member.put("/vault/payroll", "classified");
    const page = await openAsAdmin(t, 0, "keys?key=/vault/payroll");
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
    await logIn(page, "tenant", PASSWORD);
    await expectText(page, "team/");
    await assertShowsNoSecret(page);
    await click(page, "Log out");
    await logIn(page, "admin", PASSWORD);
    await submit(page, "Save");
    assert.equal((await member.get("/vault/payroll")).value, base64("classified draft"));
  });

  await t.test("a logout ends its user's logins on all members, but no token of a program", async (t) => {
    const program = await tokenOf("admin");
    const departed = await openAsAdmin(t, 1, "keys");
    const departedToken = await departed.evaluate(() => sessionStorage.getItem("metastore-token"));
    await departed.goto("about:blank");
    const idle = await openAsAdmin(t, 1, "keys");
    await expectText(idle, "vault/");
    const watching = await openAsAdmin(t, 1, "watch?prefix=/vault/");
    await expectText(watching, "Live");
    await member.put("/vault/payroll", "classified");
    await expectText(watching, "classified");
    for (const each of cluster) await read(each, departedToken);

    const page = await openAsAdmin(t, 0, "keys?key=/vault/payroll");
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
}

test("sessions in Chromium", (t) => testSessions(t, (t, index, hash) => open(t, cluster[index], hash)));

test("sessions in Firefox, behind a proxy that terminates TLS", async (t) => {
  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  const window = await newWindow(firefox, { ignoreHTTPSErrors: true });
  const proxies = await Promise.all(cluster.map((each) => startNginx(t, each, { tls: true })));
  await testSessions(t, (t, index, hash) => openIn(window, t, proxies[index], hash));
});
