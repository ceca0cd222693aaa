import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { eventually, freePort } from "./member.js";

const MANUAL = join(import.meta.dirname, "../../../../../docs/operations/console.md");

/** Terminates TLS with a self-signed certificate, and forwards a Host that the member does not know. */
function tlsDirectives(directory) {
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=console.localhost".split(" ");
  execFileSync("openssl", [...request, "-out", "nginx.crt", "-keyout", "nginx.key"], { cwd: directory, stdio: "pipe" });
  return "ssl_certificate nginx.crt; ssl_certificate_key nginx.key; proxy_set_header Host $http_host;";
}

/** Runs nginx with the manual's configuration. */
export async function startNginx(member, { tls = false, timeout = "60s" } = {}) {
  const port = await freePort();
  const location = /```nginx\n(.*?)```/s.exec(readFileSync(MANUAL, "utf8"))[1];
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path nginx-${name};`);
  writeFileSync(
    join(member.directory, "nginx.conf"),
    `daemon off; master_process off; pid nginx.pid; events {}
     http {
       access_log off; proxy_read_timeout ${timeout}; ${paths.join(" ")}
       server {
         listen 127.0.0.1:${port}${tls ? ` ssl; ${tlsDirectives(member.directory)}` : ";"}
         ${location.replace("http://127.0.0.1:2379", member.url)}
       }
     }`,
  );
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  const nginx = spawn("nginx", ["-p", member.directory, "-c", "nginx.conf", "-e", "nginx.log"], { env });
  const exited = once(nginx, "exit");
  const stop = () => nginx.kill("SIGKILL") && exited;
  await eventually(() => once(connect(port, "127.0.0.1").end(), "connect")).catch((error) => {
    stop();
    throw error;
  });
  return { url: tls ? `https://console.localhost:${port}` : `http://127.0.0.1:${port}`, stop };
}
