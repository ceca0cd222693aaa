import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { request } from "playwright-core";

const LAUNCHER = join(import.meta.dirname, "../../../../target/metastore/bin/metastore");

export const base64 = (data) => Buffer.from(data).toString("base64");

// Below the ephemeral range, where an outgoing connection could take a port before the member binds it.
let nextPort = Number(process.env.CONSOLE_TEST_PORT ?? 12000 + (process.pid % 800) * 10);

export async function freePort() {
  for (;;) {
    const port = nextPort++;
    const server = createServer().listen(port, "127.0.0.1");
    if (await once(server, "listening").catch(() => false)) {
      await once(server.close(), "close");
      return port;
    }
  }
}

export async function eventually(check) {
  const deadline = Date.now() + 60_000;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await sleep(100);
    }
  }
}

/** A member process on loopback. Tests set up and check its data through the JSON gateway. */
export class Member {
  directory = mkdtempSync(join(tmpdir(), "metastore-console-"));
  headers = {};
  tlsOptions = {};

  static async create(name = "default", scheme = "http") {
    return Object.assign(new Member(), {
      name,
      url: `${scheme}://127.0.0.1:${await freePort()}`,
      peerUrl: `http://127.0.0.1:${await freePort()}`,
    });
  }

  async start(flags, cluster = [this]) {
    const log = openSync(join(this.directory, "member.log"), "a");
    const addresses = [
      `--name=${this.name}`,
      `--listen-client-urls=${this.url}`,
      `--advertise-client-urls=${this.url}`,
      `--listen-peer-urls=${this.peerUrl}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      `--initial-cluster=${cluster.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`,
    ];
    this.process = spawn(LAUNCHER, [...addresses, ...flags], {
      cwd: this.directory,
      stdio: ["ignore", log, log],
      env: {
        ...process.env,
        METASTORE_AUTO_TRAIN: "0",
        METASTORE_JAVA_OPTS: "-XX:TieredStopAtLevel=1 -Xlog:class+load:classes.log",
      },
    });
    this.exited = once(this.process, "exit");
    this.http = await request.newContext(this.tlsOptions);
    // A member that restarts with auth enabled refuses the read once it serves.
    const probe = () => this.get("ready").catch((error) => assert.match(error.message, /user name is empty/));
    await eventually(probe).catch((cause) => {
      throw new Error(this.read("member.log"), { cause });
    });
  }

  read(file) {
    return readFileSync(join(this.directory, file), "utf8");
  }

  async call(path, data = {}, token = undefined) {
    const headers = token ? { Authorization: token } : this.headers;
    const response = await this.http.post(`${this.url}/v3/${path}`, { data, headers });
    assert.ok(response.ok(), await response.text());
    return response.json();
  }

  /** Returns the revision. */
  async put(key, value, lease) {
    return (await this.call("kv/put", { key: base64(key), value: base64(value), lease })).header.revision;
  }

  putAll(keys, value = "") {
    return this.call("kv/txn", {
      success: keys.map((key) => ({ request_put: { key: base64(key), value: base64(value) } })),
    });
  }

  async get(key) {
    return (await this.call("kv/range", { key: base64(key) })).kvs?.[0];
  }

  delete(key) {
    return this.call("kv/deleterange", { key: base64(key) });
  }

  /** Suspends the process while the action runs. */
  async frozen(action) {
    this.process.kill("SIGSTOP");
    try {
      await action();
    } finally {
      this.process.kill("SIGCONT");
    }
  }

  async kill() {
    this.process?.kill("SIGKILL");
    await this.exited;
    await this.http?.dispose();
  }

  async destroy() {
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
