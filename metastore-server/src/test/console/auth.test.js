import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { click, expectText, fill, open, screenshot, submit } from "./support/browser.js";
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
  for (const name of ["root", "alice"]) {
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
  await member.call("auth/enable");
  member.headers.Authorization = (await member.call("auth/authenticate", { name: "root", password: PASSWORD })).token;
});
after(() => member.destroy());

async function logIn(page, user) {
  await fill(page, "User", user);
  await fill(page, "Password", PASSWORD);
  await submit(page, "Log in");
}

test("login rejects a wrong password, and logout forgets the token", async (t) => {
  const page = await open(t, member, "keys");
  await fill(page, "User", "root");
  await fill(page, "Password", "wrong");
  await click(page, "Log in");
  await expectText(page, "authentication failed");
  await screenshot(page, "login");
  await logIn(page, "root");
  await expectText(page, "vault/");
  assert.equal(await page.evaluate(() => performance.getEntriesByType("navigation")[0].nextHopProtocol), "h2");
  await click(page, "Log out");
  await expectText(page, "Log in to MetaStore");
});

test("a restricted user sees and watches only permitted keys", async (t) => {
  const page = await open(t, member, "keys?key=/team/readme");
  await logIn(page, "alice");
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
  await click(page, "Cancel");
  await click(page, "Watch");
  await expectText(page, "Live");
  await member.put("/team/readme", "updated");
  await expectText(page, "updated");
  await fill(page, "Key", "/vault/secret");
  await click(page, "Start");
  await expectText(page, "permission denied");
  await page.getByRole("link", { name: "Traffic" }).click();
  await expectText(page, "require the root role");
});

test("an edit survives the end of its token and is audited", async (t) => {
  const page = await open(t, member, "keys?key=/team/a/config");
  await logIn(page, "alice");
  await page.getByRole("treeitem", { selected: true }).waitFor();
  await expectText(page, "Created at revision");
  await click(page, "Edit");
  await fill(page, "Value", "draft");
  // This invalidates the token with the same error as its expiry.
  await member.call("auth/user/changepw", { name: "alice", password: PASSWORD });
  await click(page, "Save");
  await expectText(page, "Your session has expired");
  await logIn(page, "alice");
  assert.equal((await member.get("/team/a/config")).value, base64("draft"));
  await eventually(() =>
    assert.match(member.read("audit.log"), /"user":"alice".*"via":"console".*Txn.*team\/a\/config/),
  );
});
