import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { click, expectText, open, screenshot } from "./support/browser.js";
import { hasApiServer, samples, startApiServer } from "./support/kubernetes.js";
import { base64, Member } from "./support/member.js";

const member = await Member.create();
before(() => member.start(["--enable-console", "--console-read-only", `--memory-budget=${256 << 20}`]));
after(() => member.destroy());

const openKey = (t, key, page = "keys") => open(t, member, `${page}?${new URLSearchParams({ key })}`);

const PASSWORDS = ["first-hunter2", "second-hunter3"];
const secret = (password) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "database" },
  data: { user: base64("checkout"), password: base64(password) },
});

const POD = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "web", labels: { app: "web" } },
  spec: {
    containers: [
      {
        name: "web",
        image: "nginx:1.27",
        resources: { limits: { cpu: "500m" } },
        livenessProbe: { httpGet: { port: 80 } },
        securityContext: { runAsUser: 0, privileged: false },
      },
    ],
    volumes: [{ name: "cache", emptyDir: {} }],
  },
};

async function assertMasked(page) {
  const html = await page.content();
  for (const text of [...PASSWORDS, ...PASSWORDS.map(base64), ">Hex<"]) assert.ok(!html.includes(text), text);
}

async function checkSecret(t, key, write) {
  const page = await openKey(t, key, "watch");
  await expectText(page, "Live");
  for (const password of PASSWORDS) await write(secret(password));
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
  checkSecret(t, "json-secret", (object) => {
    const metadata = { annotations: { applied: JSON.stringify(object) } };
    return member.put("json-secret", JSON.stringify({ ...object, metadata }));
  }));

test(
  "objects written by kube-apiserver",
  { skip: !hasApiServer && "run .ci/kubernetes first, or set K8S_BIN" },
  async (t) => {
    const kubectl = await startApiServer(t, member);
    const apply = (object) => kubectl("apply --validate=false --openapi-patch=false -f -", object);

    await t.test("a Pod equals kubectl's output, and its history has field names", async (t) => {
      apply(POD);
      kubectl("set image pod/web web=nginx:1.28");
      const page = await openKey(t, "/registry/pods/default/web");
      await expectText(page.locator("del"), "image: nginx:1.27");
      await expectText(page.locator("ins"), "image: nginx:1.28");
      await page.getByRole("treeitem", { selected: true }).waitFor();
      await screenshot(page, "pod");
      await click(page, "JSON");
      const expected = JSON.parse(kubectl("get --raw /api/v1/namespaces/default/pods/web"));
      delete expected.metadata.resourceVersion; // It is the key's revision, and is not stored.
      assert.deepEqual(JSON.parse(await page.locator("pre").first().textContent()), expected);
    });

    await t.test("a Secret is masked until clicked", (t) =>
      checkSecret(t, "/registry/secrets/default/database", apply),
    );

    await t.test("an encrypted value names its provider", async (t) => {
      kubectl("create configmap settings");
      await expectText(await openKey(t, "/registry/configmaps/default/settings"), "Encrypted with aesgcm v1, key key1");
    });
  },
);
