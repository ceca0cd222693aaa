import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import {
  answer,
  browser,
  click,
  expectNoText,
  expectText,
  fill,
  logIn,
  open,
  screenshot,
  submit,
} from "./support/browser.js";
import { base64, eventually, Member } from "./support/member.js";

// These tests use mutual TLS. The certificate names root, which must grant nothing in the console.
const member = await Member.create("default", "https");
const PASSWORD = "test-password";

before(async () => {
  const [certPath, keyPath] = ["cert.pem", "key.pem"].map((file) => join(member.directory, file));
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=root -addext subjectAltName=IP:127.0.0.1".split(" ");
  execFileSync("openssl", [...request, "-out", certPath, "-keyout", keyPath], { stdio: "pipe" });
  member.tlsOptions = { ignoreHTTPSErrors: true, clientCertificates: [{ origin: member.url, certPath, keyPath }] };
  await member.start([
    "--enable-console",
    "--audit-log=audit.log",
    "--bcrypt-cost=4",
    "--client-cert-auth",
    `--cert-file=${certPath}`,
    `--key-file=${keyPath}`,
    `--trusted-ca-file=${certPath}`,
  ]);
  await member.putAll(["/team/a/config", "/team/b/secret", "/team/readme", "/vault/secret"], "value");
  for (const name of ["root", "alice", "reader"]) {
    await member.call("auth/user/add", { name, password: PASSWORD });
    await member.call("auth/role/add", { name });
    await member.call("auth/user/grant", { user: name, role: name });
  }
  for (const perm of [
    { permType: "READWRITE", key: base64("/team/a/"), range_end: base64("/team/a0") },
    { permType: "READ", key: base64("/team/readme") },
  ]) {
    await member.call("auth/role/grant", { name: "alice", perm });
  }
  await member.call("auth/role/grant", { name: "reader", perm: { permType: "READ", key: base64("/team/readme") } });
  await member.call("auth/enable");
  member.headers.Authorization = (await member.call("auth/authenticate", { name: "root", password: PASSWORD })).token;
});
after(() => member.destroy());

test("login rejects a wrong password, and logout forgets the token", async (t) => {
  const page = await open(t, member, "keys");
  await fill(page, "User", "root");
  await fill(page, "Password", "wrong");
  await click(page, "Log in");
  await expectText(page, "authentication failed");
  await screenshot(page, "login");
  await logIn(page, "root", PASSWORD);
  await expectText(page, "vault/");
  assert.equal(await page.evaluate(() => performance.getEntriesByType("navigation")[0].nextHopProtocol), "h2");
  await click(page, "Log out");
  await expectText(page, "Log in to MetaStore");
});

test("a restricted user sees and watches only permitted keys", async (t) => {
  const page = await open(t, member, "keys?key=/team/readme");
  await logIn(page, "alice", PASSWORD);
  await expectText(page, "Read-only");
  await page.getByRole("treeitem", { selected: true }).waitFor();
  assert.deepEqual(await page.locator("[role=tree] code").allTextContents(), ["/", "team/", "a/", "readme"]);
  await expectText(page.getByRole("treeitem", { level: 1 }), "2 keys");
  assert.equal(await page.getByRole("button", { name: "Edit" }).count(), 0);
  await screenshot(page, "restricted");
  await click(page, "New key");
  await fill(page, "Key", "/vault/secret");
  await click(page, "Save");
  await expectText(page, "permission denied");
  await answer(page, true, () => click(page, "Cancel"));
  await click(page, "Watch");
  await expectText(page, "Live");
  await member.put("/team/readme", "updated");
  await expectText(page, "updated");
  await fill(page, "Key", "/vault/secret");
  await click(page, "Start");
  await submit(page, "Replace");
  await expectText(page, "permission denied");
  await page.getByRole("link", { name: "Traffic" }).click();
  await expectText(page, "require the root role");
});

test("an edit survives the end of its token and is audited", async (t) => {
  const page = await open(t, member, "keys?key=/team/a/config");
  await logIn(page, "alice", PASSWORD);
  await page.getByRole("treeitem", { selected: true }).waitFor();
  await expectText(page, "Created at revision");
  await click(page, "Edit");
  await fill(page, "Value", "draft");
  // This invalidates the token with the same error as its expiry.
  await member.call("auth/user/changepw", { name: "alice", password: PASSWORD });
  await click(page.getByRole("dialog", { name: "Log in" }), "Cancel");
  await expectText(page, "You are not logged in");
  assert.equal(await page.locator("dialog").count(), 0);
  await click(page, "Retry");
  await expectText(page, "Your session has expired");
  await logIn(page, "alice", PASSWORD);
  await submit(page, "Save");
  assert.equal((await member.get("/team/a/config")).value, base64("draft"));
  await eventually(() =>
    assert.match(member.read("audit.log"), /"user":"alice".*"via":"console".*Txn.*team\/a\/config/),
  );
});

test("over TLS with a client certificate, a user watches and edits a key", async (t) => {
  await member.put("/team/a/tls", "first");
  const page = await open(t, member, "watch?key=/team/a/tls");
  assert.match(page.url(), /^https:/);
  await logIn(page, "alice", PASSWORD);
  await expectText(page, "Live");
  await member.put("/team/a/tls", "second");
  await page.getByRole("link", { name: "/team/a/tls" }).click();
  await click(page, "Edit");
  await fill(page, "Value", "third");
  await submit(page, "Save");
  await page.getByRole("link", { name: "Watch" }).click();
  await expectText(page, "2 received");
  assert.deepEqual(await page.locator("td > code").allTextContents(), ["third", "second"]);
});

test("a browser without a client certificate gets no page", async (t) => {
  const stranger = await browser.newContext({ ignoreHTTPSErrors: true });
  t.after(() => stranger.close());
  await assert.rejects(
    (await stranger.newPage()).goto(`${member.url}/console/`),
    /ERR_(BAD_SSL|SSL|CONNECTION|SOCKET)/,
  );
});

test("a user who may only read is offered no write", async (t) => {
  const page = await open(t, member, "keys?key=/team/readme");
  await logIn(page, "reader", PASSWORD);
  await expectText(page, "Created at revision");
  assert.equal(await page.getByRole("button", { name: /New key|Edit|Delete|Restore/ }).count(), 0);
});

test("a new password interrupts a watch, which resumes after a login", async (t) => {
  const page = await open(t, member, "watch?prefix=/team/a/");
  await logIn(page, "alice", PASSWORD);
  await expectText(page, "Live");
  await member.call("auth/user/changepw", { name: "alice", password: PASSWORD });
  await member.put("/team/a/new", "after the change");
  await expectText(page, "Your session has expired");
  assert.equal(await page.getByText("after the change").count(), 0);
  await screenshot(page, "expired");
  await logIn(page, "alice", PASSWORD);
  await expectText(page, "after the change");
});

test("another user's login clears the page of the previous one", async (t) => {
  const page = await open(t, member, "watch?prefix=/team/a/&from=1");
  await logIn(page, "alice", PASSWORD);
  await expectText(page, "/team/a/config");
  await member.call("auth/user/changepw", { name: "alice", password: PASSWORD });
  await logIn(page, "reader", PASSWORD);
  await expectText(page, "Start a watch");
  assert.equal(await page.getByText("/team/a/config").count(), 0);
});

test("a logout ends the token of every tab, and hides a draft until its user returns", async (t) => {
  const [first, second] = [await open(t, member, "keys"), await open(t, member, "keys?key=/team/a/config")];
  for (const page of [first, second]) await logIn(page, "alice", PASSWORD);
  const token = await second.evaluate(() => sessionStorage.getItem("metastore-token"));
  await click(second, "Edit");
  await fill(second, "Value", "unsaved");
  await click(first, "Log out");
  for (const page of [first, second]) await expectText(page, "Log in to MetaStore");
  await expectNoText(second, "/team/a/config");
  assert.equal(await second.locator("textarea").count(), 0);
  await assert.rejects(member.call("kv/range", { key: base64("/team/readme") }, token), /invalid auth token/);
  await logIn(second, "alice", PASSWORD);
  await submit(second, "Save");
  assert.equal((await member.get("/team/a/config")).value, base64("unsaved"));
});

test("a logout that fails says that the token may be valid", async (t) => {
  const page = await open(t, member);
  await logIn(page, "reader", PASSWORD);
  await page.route("**/api/logout", (route) => route.abort());
  await click(page, "Log out");
  await expectText(page.getByRole("dialog"), "members may accept it until it expires");
});

// This test is the last one, because it leaves auth disabled.
test("disabling auth removes the user from the page, and keeps the draft", async (t) => {
  const page = await open(t, member, "keys?key=/team/a/config");
  await logIn(page, "alice", PASSWORD);
  await click(page, "Edit");
  await fill(page, "Value", "without auth");
  await member.call("auth/disable");
  await expectText(page, "Auth disabled");
  assert.doesNotMatch(await page.locator("header").textContent(), /alice|Log out/);
  assert.equal(await page.evaluate("sessionStorage.getItem('metastore-token')"), "");
  await expectText(page, "vault/");
  assert.match(page.url(), /config$/);
  await submit(page, "Save");
  assert.equal((await member.get("/team/a/config")).value, base64("without auth"));
});
