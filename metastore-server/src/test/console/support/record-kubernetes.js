// Records the objects of a real kube-apiserver. As a script, it rewrites kubernetes-objects.json.
// Run .ci/kubernetes first, which installs the binaries, or set K8S_BIN.
import { execFileSync, spawn } from "node:child_process";
import { existsSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PASSWORDS, RECORDING, secret } from "./kubernetes.js";
import { eventually, freePort, Member } from "./member.js";

const BIN = process.env.K8S_BIN ?? join(import.meta.dirname, "../../../../../target/kubernetes/bin");

export const hasApiServer = existsSync(join(BIN, "kube-apiserver"));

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

const ENCRYPTION = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "EncryptionConfiguration",
  resources: [
    { resources: ["configmaps"], providers: [{ aesgcm: { keys: [{ name: "key1", secret: btoa("0".repeat(32)) }] } }] },
  ],
};

/** Runs kube-apiserver on the member until the signal aborts, and returns a kubectl function. Config maps are encrypted. */
async function startApiServer(member, signal) {
  const cwd = member.directory;
  const port = await freePort();
  const run = (file, words, input) =>
    execFileSync(file, words.split(/\s+/), { cwd, input, stdio: "pipe", encoding: "utf8" });
  run(
    "openssl",
    `req -x509 -newkey rsa:2048 -nodes -subj /O=system:masters/CN=admin -addext subjectAltName=IP:127.0.0.1
     -out cert.pem -keyout key.pem`,
  );
  writeFileSync(join(cwd, "encryption.json"), JSON.stringify(ENCRYPTION));
  const flags = `--etcd-servers=${member.url} --watch-cache=false --encryption-provider-config=encryption.json
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port} --endpoint-reconciler-type=none
    --client-ca-file=cert.pem --tls-cert-file=cert.pem --tls-private-key-file=key.pem
    --service-account-issuer=https://127.0.0.1 --service-account-key-file=key.pem
    --service-account-signing-key-file=key.pem --service-cluster-ip-range=10.96.0.0/24
    --disable-admission-plugins=ServiceAccount`;
  const log = openSync(join(cwd, "apiserver.log"), "a");
  const server = spawn(join(BIN, "kube-apiserver"), flags.split(/\s+/), { cwd, stdio: ["ignore", log, log] });
  signal.addEventListener("abort", () => server.kill("SIGKILL"));

  const connection = `--kubeconfig=/dev/null --cache-dir=cache --server=https://127.0.0.1:${port} --request-timeout=30s
    --certificate-authority=cert.pem --client-certificate=cert.pem --client-key=key.pem`;
  const kubectl = (words, object) => run(join(BIN, "kubectl"), `${connection} ${words}`, JSON.stringify(object));
  await eventually(async () => {
    if (!(await member.get("/registry/namespaces/default"))) throw new Error(member.read("apiserver.log").slice(-2000));
    kubectl("get --raw /readyz");
  });
  return kubectl;
}

/** Lets a real kube-apiserver write objects. Returns the stored bytes of each version, and the JSON that it serves. */
export async function record() {
  const member = await Member.create();
  const stopped = new AbortController();
  try {
    await member.start([]);
    const kubectl = await startApiServer(member, stopped.signal);
    const apply = (object) => kubectl("apply --validate=false --openapi-patch=false -f -", object);
    const objects = {};
    async function save(key, path) {
      objects[key] ??= { versions: [] };
      objects[key].versions.push((await member.get(key)).value);
      objects[key].served = path && kubectl(`get --raw ${path}`).trim();
    }
    apply(POD);
    await save("/registry/pods/default/web");
    kubectl("set image pod/web web=nginx:1.28");
    await save("/registry/pods/default/web", "/api/v1/namespaces/default/pods/web");
    kubectl("create deployment web --image=nginx:1.28 --replicas=3");
    await save("/registry/deployments/default/web", "/apis/apps/v1/namespaces/default/deployments/web");
    for (const password of PASSWORDS) {
      apply(secret(password));
      await save("/registry/secrets/default/database");
    }
    kubectl("create configmap settings");
    await save("/registry/configmaps/default/settings");
    return { version: JSON.parse(kubectl("get --raw /version")).gitVersion, objects };
  } finally {
    stopped.abort();
    await member.destroy();
  }
}

if (process.argv[1] === import.meta.filename) writeFileSync(RECORDING, JSON.stringify(await record(), null, 2) + "\n");
