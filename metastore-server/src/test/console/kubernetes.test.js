import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { click, expectText, open, screenshot } from "./support/browser.js";
import { PASSWORDS, RECORDING, samples, secret } from "./support/kubernetes.js";
import { base64, Member } from "./support/member.js";
import { hasApiServer, record } from "./support/record-kubernetes.js";

// Without kube-apiserver, the tests use an earlier recording.
const { objects } = hasApiServer ? await record() : JSON.parse(readFileSync(RECORDING));

const member = await Member.create();
before(() => member.start(["--enable-console", "--console-read-only", `--memory-budget=${256 << 20}`]));
after(() => member.destroy());

const openKey = (t, key, page = "keys") => open(t, member, `${page}?${new URLSearchParams({ key })}`);

const putVersion = (key, index) => member.put(key, Buffer.from(objects[key].versions[index], "base64"));

async function assertMasked(page) {
  const html = await page.content();
  for (const text of [...PASSWORDS, ...PASSWORDS.map(base64), ">Hex<"]) assert.ok(!html.includes(text), text);
}

async function checkSecret(t, key, write) {
  const page = await openKey(t, key, "watch");
  await expectText(page, "Live");
  for (const index of PASSWORDS.keys()) await write(index);
  await expectText(page, "2 received");
  await page.getByText("Secret (v1)").first().click();
  await expectText(page, "kind: Secret");
  await assertMasked(page);
  await click(page, "Reveal password");
  await expectText(page, PASSWORDS[1]);
  await screenshot(page, "secret-watch");

  await page.getByRole("link", { name: key }).first().click();
  await expectText(page.locator("ins"), 'password: "•••••••• (changed)"');
  await click(page, "JSON");
  await assertMasked(page);
  await screenshot(page, "secret");
  await click(page.getByLabel("History"), "Reveal all");
  await expectText(page.locator("del"), `password: ${base64(PASSWORDS[0])}`);
  await click(page, "Hide");
  await assertMasked(page);
}

test("a read-only console offers no write", async (t) => {
  const revision = await member.put("plain", "one");
  await member.put("plain", "two");
  const page = await openKey(t, "plain");
  await click(page, `Rev ${revision}`);
  await expectText(page, "Read-only console");
  assert.equal(await page.getByRole("button", { name: /New key|Edit|Delete|Restore/ }).count(), 0);
});

test("a value that cannot be decoded is named and explained", async (t) => {
  const pod = readFileSync(join(samples, "core.v1.Pod.pb"), "latin1");
  await member.put("odd", Buffer.from(pod, "latin1"));
  const page = await openKey(t, "odd");
  await expectText(page, "image: imageValue");
  for (const [value, ...texts] of [
    [pod.replace("Pod", "<b>"), "<b> (v1)", "no schema for this kind"],
    [pod.slice(0, 100), "Malformed Kubernetes object", "truncated"],
    ["k8s:enc:kms:v2:vault:\x01", "Encrypted with kms v2, plugin vault"],
  ]) {
    await member.put("odd", Buffer.from(value, "latin1"));
    await page.reload();
    for (const text of texts) await expectText(page, text);
  }
});

test("a Secret stored as JSON is masked", (t) =>
  checkSecret(t, "json-secret", (index) => {
    const object = secret(PASSWORDS[index]);
    const metadata = { annotations: { applied: JSON.stringify(object) } };
    return member.put("json-secret", JSON.stringify({ ...object, metadata }));
  }));

async function assertEqualsServedJson(page, key) {
  await click(page, "JSON");
  const expected = JSON.parse(objects[key].served);
  delete expected.metadata.resourceVersion; // It is the key's revision, and is not stored.
  assert.deepEqual(JSON.parse(await page.locator("pre").first().textContent()), expected);
}

test("kube-apiserver's Pod equals kubectl's output, and its history has field names", async (t) => {
  const key = "/registry/pods/default/web";
  for (const index of [0, 1]) await putVersion(key, index);
  const page = await openKey(t, key);
  await expectText(page.locator("del"), "image: nginx:1.27");
  await expectText(page.locator("ins"), "image: nginx:1.28");
  await page.getByRole("treeitem", { selected: true }).waitFor();
  await screenshot(page, "pod");
  await assertEqualsServedJson(page, key);
});

test("kube-apiserver's Deployment equals kubectl's output", async (t) => {
  const key = "/registry/deployments/default/web";
  await putVersion(key, 0);
  const page = await openKey(t, key);
  await expectText(page.getByLabel("History"), "kind: Deployment");
  await assertEqualsServedJson(page.locator("section:has(dl)"), key);
});

test("kube-apiserver's Secret is masked until clicked", (t) => {
  const key = "/registry/secrets/default/database";
  return checkSecret(t, key, (index) => putVersion(key, index));
});

test("kube-apiserver's encrypted value names its provider", async (t) => {
  const key = "/registry/configmaps/default/settings";
  await putVersion(key, 0);
  await expectText(await openKey(t, key), "Encrypted with aesgcm v1, key key1");
});
