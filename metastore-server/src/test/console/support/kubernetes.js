import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { base64 } from "./member.js";

const WEB = join(import.meta.dirname, "../../../main/resources/io/metastore/server/internal/features/console/web");

/** Written by record-kubernetes.js. */
export const RECORDING = join(import.meta.dirname, "kubernetes-objects.json");

export const schema = JSON.parse(readFileSync(join(WEB, "kubernetes/schema.json")));

/** Kubernetes publishes a sample of every kind, with every field set, as protobuf and as JSON. */
export const samples = join(
  JSON.parse(execFileSync("go", ["mod", "download", "-json", schema.source], { cwd: tmpdir() })).Dir,
  "testdata/HEAD",
);

export const PASSWORDS = ["first-hunter2", "second-hunter3"];
export const secret = (password) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "database" },
  data: { user: base64("checkout"), password: base64(password) },
});
