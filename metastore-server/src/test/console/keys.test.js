import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { click, expectNoText, expectText, fill, open, screenshot, submit } from "./support/browser.js";
import { base64, Member } from "./support/member.js";

const member = await Member.create();
before(() => member.start(["--enable-console"]));
after(() => member.destroy());

const openKey = (t, key) => open(t, member, `keys?${new URLSearchParams({ key })}`);
const assertStored = async (key, value) => assert.equal((await member.get(key)).value, base64(value));

test("an empty member explains each empty page", async (t) => {
  const page = await open(t, member, "keys");
  await expectText(page, "No keys to show");
  await page.getByRole("link", { name: "Leases" }).click();
  await expectText(page, "No leases to show");
  await page.getByRole("link", { name: "Traffic" }).click();
  await expectText(page, "Sampling is off");
});

test("the tree loads lazily, pages and works by keyboard", async (t) => {
  const keys = Array.from({ length: 120 }, (_, i) => `/jobs/${100 + i}`);
  await member.putAll([...keys, "/services/api/1", "/services/api/2", "/locks/migration"], "queued");
  const page = await open(t, member, "keys");
  await fill(page, "Prefix", "/j");
  await page.keyboard.press("Enter");
  await expectText(page, "Show more");
  await expectText(page, "120 keys");
  assert.equal(await page.getByRole("treeitem", { level: 2 }).count(), 101);
  for (const key of ["Tab", "Tab", "Tab", "Tab", "Tab", "Tab", "End", "Enter"]) await page.keyboard.press(key);
  await page.getByTitle("/jobs/219").waitFor();
  assert.equal(await page.getByRole("treeitem", { level: 2 }).count(), 120);
  for (const key of ["ArrowDown", "Enter", "ArrowLeft", "ArrowLeft"]) await page.keyboard.press(key);
  await page.getByRole("heading", { name: "/jobs/200" }).waitFor();
  assert.equal(await page.getByRole("treeitem").count(), 1);
});

test("history shows a diff and restores a version", async (t) => {
  const key = "/config/checkout/limits";
  const first = '{"tenant":9007199254740993,"replicas":3,"timeout":"5s"}';
  const revision = await member.put(key, first);
  await member.put(key, first.replace(":3", ":5"));
  await member.putAll(["/config/checkout/features", "/config/checkout/routes", "/config/search/limits"], "{}");
  const page = await openKey(t, key);
  await expectText(page, '"tenant": 9007199254740993');
  assert.equal(await page.locator("del").textContent(), '-   "replicas": 3,');
  assert.equal(await page.locator("ins").textContent(), '+   "replicas": 5,');
  await page.getByRole("treeitem", { selected: true }).waitFor();
  await screenshot(page, "keys");
  await click(page, `Rev ${revision}`);
  await click(page, "Restore this version");
  await submit(page, "Restore");
  await assertStored(key, first);
});

test("history pages back to the compaction", async (t) => {
  const revisions = [];
  for (let i = 1; i <= 14; i++) revisions.push(await member.put("counter", `value ${i}`));
  await member.call("kv/compaction", { revision: revisions[2] });
  const page = await openKey(t, "counter");
  await click(page, "Older");
  await expectText(page, "Older versions have been compacted");
  await expectText(page, "Version 5, compared with version 4");
  await click(page, `Rev ${revisions[2]}`);
  await expectText(page, "value 3");
});

test("a key is created, deleted and restored", async (t) => {
  const page = await open(t, member, "keys");
  await click(page, "New key");
  await fill(page, "Key", "grüße");
  await fill(page, "Value", "你好");
  await submit(page, "Save");
  await click(page, "Delete");
  await submit(page, "Delete");
  assert.equal(await member.get("grüße"), undefined);
  await click(page, "Restore this version");
  await submit(page, "Restore");
  await assertStored("grüße", "你好");
});

test("an edit keeps the BOM, CRLF, large numbers and the lease", async (t) => {
  const { ID } = await member.call("lease/grant", { ID: "9223372036854775001", TTL: 600 });
  const value = '\ufeff{\r\n"id": 12345678901234567890\r\n}';
  await member.put("windows", value, ID);
  const page = await openKey(t, "windows");
  await click(page, "Edit");
  await expectText(page, "The value keeps its byte order mark and CRLF line endings.");
  for (const key of ["Control+End", "Enter"]) await page.keyboard.press(key);
  await submit(page, "Save");
  await assertStored("windows", `${value}\r\n`);
  assert.equal((await member.get("windows")).lease, ID);
});

test("a conflict keeps both the stored value and the draft", async (t) => {
  await member.put("contended", "original");
  const page = await openKey(t, "contended");
  await click(page, "Edit");
  await fill(page, "Value", "mine");
  const revision = await member.put("contended", "theirs");
  await page.getByRole("button", { name: "Save" }).dblclick({ delay: 100 });
  await expectText(page, `Conflict: the key was written at revision ${revision}`);
  await assertStored("contended", "theirs");
  await screenshot(page, "conflict");
  await submit(page, "Overwrite");
  await assertStored("contended", "mine");

  await click(page, "Delete");
  await member.put("contended", "newer");
  await click(page.getByRole("dialog"), "Delete");
  await expectText(page.getByRole("dialog").locator("ins"), "newer");
  await assertStored("contended", "newer");
  await submit(page, "Delete anyway");
  assert.equal(await member.get("contended"), undefined);
});

test("broken JSON replaces valid JSON only after a warning", async (t) => {
  await member.put("settings", '{"replicas":3}');
  const page = await openKey(t, "settings");
  await click(page, "Edit");
  for (const draft of ['{"replicas":4', '{"replicas":4,}']) {
    await fill(page, "Value", draft);
    await page.getByRole("button", { name: "Save", exact: true }).dblclick({ delay: 100 });
    await expectText(page, "the new one is not");
    await assertStored("settings", '{"replicas":3}');
  }
  await screenshot(page, "broken-json");
  await submit(page, "Save anyway");
  await assertStored("settings", '{"replicas":4,}');

  await expectText(page, "Version 2, compared with version 1");
  await click(page, "Edit");
  await fill(page, "Value", "no JSON to break");
  await submit(page, "Save");
  await assertStored("settings", "no JSON to break");
});

test("an open value shows that it has changed", async (t) => {
  await member.put("open", "first");
  const page = await openKey(t, "open");
  await expectText(page, "Created at revision");
  const revision = await member.put("open", "second");
  await expectText(page, `This key has changed, at revision ${revision}.`);
  await screenshot(page, "changed");
  await click(page, "Reload");
  await expectText(page, "Version 2, compared with version 1");
  assert.equal(await page.getByText("This key has changed").count(), 0);
  await member.call("kv/deleterange", { key: base64("open") });
  await expectText(page, "This key has been deleted.");
});

test("markup is shown as text", async (t) => {
  const markup = '<img src="x"><b>bold';
  await member.put(markup, "<b>old");
  await member.put(markup, markup);
  const page = await openKey(t, markup);
  for (const place of ["[role=tree]", "h2", "pre", ".diff"]) await expectText(page.locator(place), markup);
  assert.equal(await page.locator("main img, main b").count(), 0);
  await click(page, "Watch");
  await expectText(page, "Live");
  await member.put(markup, markup);
  await expectText(page.locator("td"), markup);
  assert.equal(await page.locator("main img, main b").count(), 0);
  assert.match((await page.reload()).headers()["content-security-policy"], /^default-src 'none'; script-src 'self';/);
});

test("binary keys are escaped and binary values are edited as hex", async (t) => {
  const key = [0x6b, 0, 0xff, 0x5c];
  await member.put(key, [0xc3, 0x28, 0]);
  const page = await open(t, member, "keys");
  await page.getByText(String.raw`k\x00\xff\\`).click();
  await expectText(page, "c3 28 00");
  await screenshot(page, "binary");
  await click(page, "Edit");
  await click(page.getByRole("dialog"), "Text");
  await expectText(page, "Edit it as hex");
  await fill(page, "Value", "c3 28 f");
  await click(page, "Save");
  await expectText(page, "Invalid hex");
  await fill(page, "Value", "c3 28 fe");
  await submit(page, "Save");
  await assertStored(key, [0xc3, 0x28, 0xfe]);
});

test("a page of another origin cannot write through the console or the gateway", async (t) => {
  const page = await open(t, member);
  await page.goto(`${member.url.replace("127.0.0.1", "localhost")}/version`);
  const body = JSON.stringify({ success: [{ request_put: { key: base64("cross-site") } }] });
  const send = (path, options) =>
    page.evaluate(
      ([url, init]) =>
        fetch(url, init).then(
          ({ type }) => type,
          () => "blocked",
        ),
      [member.url + path, { method: "POST", body, ...options }],
    );
  await send("/console/v3/kv/txn", { mode: "no-cors" });
  assert.equal(await send("/console/v3/kv/txn", { headers: { "X-MetaStore-Console": "1" } }), "blocked");
  await send("/v3/kv/txn", { mode: "no-cors" });
  assert.equal(await member.get("cross-site"), undefined);
});

test("a search pauses after a batch of matches, and can be stopped and continued", async (t) => {
  await member.putAll(
    Array.from({ length: 110 }, (_, i) => `/fleet/${100 + i}/Heartbeat`),
    "alive",
  );
  await member.putAll(["/fleet/config", "/other/heartbeat"]);
  const page = await open(t, member, "keys");
  await fill(page, "Prefix", "/fleet/");
  await fill(page, "Search", "heartB");
  await page.keyboard.press("Enter");
  await expectText(page, "Paused: 100 found in 100 keys");
  await click(page, "/fleet/103/Heartbeat");
  await expectText(page, "Created at revision");
  await screenshot(page, "search");

  let release;
  const stopped = new Promise((resolve) => (release = resolve));
  await page.route("**/api/search", (route) => stopped.then(() => route.continue()));
  await click(page, "Continue");
  await click(page, "Stop");
  const lateResponse = page.waitForEvent("requestfinished", (request) => request.url().endsWith("search"));
  release();
  await lateResponse;
  await expectText(page, "Paused: 100 found");
  await click(page, "Continue");
  await expectText(page, "Done: 110 found in 111 keys");
  assert.equal(await page.getByRole("listitem").count(), 110);
});

test("search results drop deleted keys, which a search finds with their earlier lives", async (t) => {
  await member.put("/lives/cat", "first life");
  const deletion = (await member.delete("/lives/cat")).header.revision;
  await member.put("/elsewhere", "");
  await member.putAll(["/lives/cat", "/lives/dog"], "second life");
  const page = await open(t, member, "keys");
  await fill(page, "Search", "lives");
  await click(page, "List");
  await expectText(page, "Done: 2 found");
  await member.delete("/lives/cat");
  await expectNoText(page, "/lives/cat");
  await expectText(page, "Done: 1 found");

  await page.getByLabel("Deleted keys").check();
  await click(page, "/lives/cat");
  assert.equal(await page.getByRole("listitem").count(), 1);
  await expectText(page, "second life");
  await click(page, `Rev ${deletion - 1}`);
  await expectText(page, `Deleted at revision ${deletion}`);
  await screenshot(page, "deleted");
  await click(page, "Restore this version");
  await submit(page, "Restore");
  await assertStored("/lives/cat", "first life");
});

test("the tree keeps its place after a save", async (t) => {
  await member.putAll(Array.from({ length: 120 }, (_, i) => `/place/${100 + i}`));
  const page = await openKey(t, "/place/180");
  const tree = page.getByRole("tree");
  await page.getByText("Show more").click();
  await page.getByTitle("/place/210").click();
  await page.getByRole("heading", { name: "/place/210" }).waitFor();
  const top = await tree.evaluate((element) => element.scrollTop);
  assert.ok(top > 0);
  await click(page, "Edit");
  await fill(page, "Value", "x".repeat(2000));
  await submit(page, "Save");
  await expectText(page.getByTitle("/place/210"), "KiB");
  assert.equal(await tree.evaluate((element) => element.scrollTop), top);
});

test("invisible characters in a value are shown, and survive an edit", async (t) => {
  await member.put("amount", "plain\ttext\r\n");
  await member.put("amount", '{"pay":"\u202e001"}');
  const page = await openKey(t, "amount");
  const escaped = String.raw`\xe2\x80\xae001`;
  for (const place of ["pre:not(.diff)", "ins"]) await expectText(page.locator(place), escaped);
  assert.equal(await page.locator("del mark").count(), 0);
  await screenshot(page, "invisible");
  await click(page, "Edit");
  await click(page, "Escaped");
  assert.equal(await page.getByLabel("Value", { exact: true }).inputValue(), `{"pay":"${escaped}"}`);
  await fill(page, "Value", `{"pay":"${escaped}0"}`);
  await submit(page, "Save");
  await assertStored("amount", '{"pay":"\u202e0010"}');
});

const namesInTree = (page, level) => page.getByRole("treeitem", { level }).locator("code").allTextContents();

test("names that differ only in spaces look different", async (t) => {
  await member.putAll(["/spaces/ a", "/spaces/a", "/spaces/a ", "/spaces/a  b", "/spaces/a b"]);
  const page = await openKey(t, "/spaces/a ");
  await page.getByRole("heading", { name: String.raw`/spaces/a\x20` }).waitFor();
  await page.getByRole("treeitem", { selected: true }).waitFor();
  assert.deepEqual(await namesInTree(page, 3), ["\\x20a", "a", "a\\x20", "a\\x20\\x20b", "a b"]);
});

test("a queue lists its oldest key first, also among more than a page of waiters", async (t) => {
  const ids = Array.from({ length: 102 }, (_, i) => 0xfff - i);
  await Promise.all(ids.map((ID) => member.call("lease/grant", { ID, TTL: 600 })));
  const names = ids.map((id) => id.toString(16));
  for (const name of names) await member.put(`/mutex/${name}`, "", parseInt(name, 16));
  await member.put("/mutex/about", "");
  const page = await openKey(t, `/mutex/${names[0]}`);
  await expectText(page.getByRole("treeitem", { selected: true }), "Oldest");
  assert.deepEqual(await namesInTree(page, 3), [...names, "about"]);
  await screenshot(page, "lock");
});

test("the tree, a search and a key's page mark a key only if no nested key is older", async (t) => {
  const [inner, outer, waiter] = ["/nested/z/e1", "/nested/e2", "/nested/e3"];
  for (const key of [inner, outer, waiter]) {
    const { ID } = await member.call("lease/grant", { ID: parseInt(key.slice(-2), 16), TTL: 600 });
    await member.put(key, "", ID);
  }
  const marked = (page, item) => page.locator(`${item}:has(.badge:text-is("Oldest")) code`).allTextContents();
  const tree = await openKey(t, inner);
  await tree.getByRole("treeitem", { selected: true }).waitFor();
  assert.deepEqual(await marked(tree, "[role=treeitem]"), ["e1"]);
  const markOfKey = (page) => page.locator("h2 + span").getByText("Oldest");
  assert.equal(await markOfKey(tree).getAttribute("title"), "You can read no older key under /nested/z/");
  await screenshot(tree, "oldest");

  const search = await open(t, member, `keys?search=nested&key=${outer}`);
  await expectText(search.getByRole("listitem").filter({ hasText: inner }), "Oldest");
  assert.deepEqual(await marked(search, "li"), [inner]);
  await expectText(search, "Created at revision");
  assert.equal(await markOfKey(search).count(), 0);

  await member.delete(inner);
  await expectText(tree.getByTitle(outer), "Oldest");
  await expectText(search.getByRole("listitem").filter({ hasText: outer }), "Oldest");
  await markOfKey(search).waitFor();
  assert.deepEqual(await marked(search, "li"), [outer]);
  await screenshot(search, "oldest-match");
});

test("a space at either end of a search or a prefix is pointed out", async (t) => {
  await member.put("/padded/key", "");
  const page = await open(t, member, "keys?search=padded+");
  await expectText(page, "Search ends with a space");
  await expectText(page, "Done: 0 found");
  await screenshot(page, "space");
  await fill(page, "Search", "padded");
  await click(page, "List");
  await expectText(page, "Done: 1 found");
  assert.equal(await page.getByText("with a space").count(), 0);
  await fill(page, "Search", "");
  await fill(page, "Prefix", " /padded/");
  await click(page, "List");
  await expectText(page, "Prefix begins with a space");
});

test("Back and a reload keep the search", async (t) => {
  await member.putAll(["/kept/a?b&c", "/kept/other"]);
  const page = await open(t, member, "keys");
  await fill(page, "Prefix", "/kept/");
  await fill(page, "Search", "?b&");
  await click(page, "List");
  await click(page, "/kept/a?b&c");
  await click(page, "Watch");
  await expectText(page, "Live");
  for (const move of [() => page.goBack(), () => page.reload()]) {
    await move();
    await expectText(page, "Done: 1 found in 2 keys");
    await page.getByRole("heading", { name: "/kept/a?b&c" }).waitFor();
    assert.equal(await page.getByLabel("Search").inputValue(), "?b&");
  }
});

test("the tree reveals a key beyond the first page, and can fill the gap before it", async (t) => {
  const folders = Array.from({ length: 360 }, (_, i) => `${100 + i}/`);
  const keys = folders.map((folder) => `/wide/${folder}key`);
  for (let i = 0; i < keys.length; i += 120) await member.putAll(keys.slice(i, i + 120));
  const page = await openKey(t, "/wide/420/key");
  const selected = page.getByRole("treeitem", { selected: true });
  await selected.waitFor();
  const [item, tree] = [await selected.boundingBox(), await page.getByRole("tree").boundingBox()];
  assert.ok(item.y > tree.y && item.y < tree.y + tree.height, "the key is scrolled into view");
  await screenshot(page, "revealed");
  for (const last of [299, 399, 419]) {
    await page.getByText("Show more").click();
    await page.getByTitle(`/wide/${last}/`, { exact: true }).waitFor();
  }
  assert.deepEqual(await namesInTree(page, 3), folders);
});

test("a prefix shows the sum of its children, although its sample missed a large one", async (t) => {
  for (const folder of ["a", "b", "c"]) {
    await member.putAll(Array.from({ length: 120 }, (_, i) => `/sum/${folder}/${i}`));
  }
  await member.put("/sum/z", "x".repeat(1 << 20));
  const page = await open(t, member, "keys?prefix=/sum");
  await expectText(page.getByRole("treeitem", { level: 1 }), "361 keys · 1.0 MiB");
});

test("a bad parameter in the URL leaves the form to correct it", async (t) => {
  for (const [hash, error, label, action, result] of [
    ["leases?id=xyz", "A lease ID has up to 16 hex digits", "Lease ID", "Search", "Expires in"],
    ["watch?prefix=&from=x", "A revision has up to 18 decimal digits", "From revision", "Start", "Live"],
    ["watch?key=\\q", "Invalid escape", "Key", "Start", "Live"],
    ["watch?key=", "Enter a key, or choose Prefix", "Key", "Start", "Live"],
    ["keys?prefix=\\q", "Invalid escape", "Prefix", "List", "sum/"],
    ["keys?key=\\q", "Invalid escape", "Prefix", "List", "sum/"],
  ]) {
    await t.test(hash, async (t) => {
      const page = await open(t, member, hash);
      await expectText(page.getByRole("alert"), error);
      await fill(page, label, ["Prefix", "Key"].includes(label) ? "/s" : "");
      await click(page, action);
      await expectText(page, result);
    });
  }
});
