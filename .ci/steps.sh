# shellcheck shell=bash
# Sourced by test scripts. Runs them in a scratch directory and reports each step as a JUnit test case, which .ci/run counts.
# The first failing command fails the current step and ends the script. PORT is the first of four loopback ports.
# A script that starts daemons stops them in a function clean_up.
set -euo pipefail
root=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")
suite=$(basename "$0")
report=$root/metastore-server/target/script-reports/TEST-$suite.xml
port=${PORT:-28300}
work=$(mktemp -d)
current=set_up
export METASTORE_AUTO_TRAIN=0 no_proxy='*' NO_PROXY='*'

record() {
  echo "<testcase classname=\"$suite\" name=\"$current\">$1</testcase>" >>"$report"
}

finish() {
  local status=$?
  set +e
  if [ "$status" != 0 ]; then
    record '<failure/>'
    tail -n 15 "$work"/*.log | cut -c1-400
    echo "$suite: $current FAILED"
  fi
  echo '</testsuite>' >>"$report"
  if declare -F clean_up >/dev/null; then clean_up; fi
  { jobs -pr | xargs -r kill -KILL; wait; } 2>/dev/null
  rm -rf "$work"
  exit "$status"
}

step() {
  current=$1
  "$1"
  record ''
  echo "$suite: $1 passed ($SECONDS s)"
}

eventually() {
  local deadline=$((SECONDS + 90))
  until "$@" >last-attempt.log 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 0.5
  done
}

# Usage: prints EXPECTED COMMAND...
prints() {
  local actual
  actual=$("${@:2}") || return
  [ "$actual" = "$1" ] || { echo "expected '$1', got '$actual'"; return 1; }
}

# Usage: fails_with TEXT COMMAND...
fails_with() {
  ! "${@:2}" >expected-failure.log 2>&1 && grep -q "$1" expected-failure.log
}

# Usage: manual_block PAGE HEADING [N]. Prints the Nth code block under a heading, with this suite's ports.
# PAGE is a path in docs, or a name in docs/operations.
manual_block() {
  local page=$1
  [[ $page == */* ]] || page=operations/$page
  awk -v heading="$2" -v wanted="${3:-1}" '
    /^ *```/ { inside = !inside; count += inside; next }
    !inside && sub(/^#+ /, "") { here = ($0 == heading); count = 0 }
    inside && here && count == wanted { print; found = 1 }
    END { if (!found) print "echo the guide has no such block; false" }' "$root/docs/$page.md" |
    sed -E "s/:2379\b/:$port/g; s/:2380\b/:$((port + 1))/g"
}

# Starts a command as a single member on loopback that serves clients over TLS. Sets member to its PID.
start_member() {
  local client=https://127.0.0.1:$port peer=http://127.0.0.1:$((port + 1))
  "$@" --listen-client-urls="$client" --advertise-client-urls="$client" --listen-peer-urls="$peer" \
    --initial-advertise-peer-urls="$peer" --initial-cluster="default=$peer" \
    --listen-metrics-urls="http://127.0.0.1:$((port + 2))" >>member.log 2>&1 &
  member=$!
  eventually curl -fsS -m 10 "http://127.0.0.1:$((port + 2))/readyz"
}

# Usage: conda_install PREFIX/bin/PROGRAM PACKAGE... Skips the suite without micromamba.
conda_install() {
  [ ! -x "$1" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "$suite: skipped; install micromamba or provide ${1##*/}"
    record '<skipped/>'
    exit
  fi
  micromamba create -y -q -p "${1%/bin/*}" -c conda-forge "${@:2}"
}

install_kubernetes() { conda_install "$root/target/kubernetes/bin/kube-apiserver" kubernetes-server=1.34 kubernetes-client=1.34; }
install_s3() { conda_install "$root/target/seaweedfs/bin/weed" seaweedfs=4.18; }
install_chart_tools() { conda_install "$root/target/chart-tools/bin/helm" kubernetes-helm=4.2 ruff=0.16; }

# Usage: certificate NAME SUBJECT [OPTION...]
certificate() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout "$1.key" -out "$1.crt" -subj "${@:2}" 2>openssl.log
}

create_certificates() {
  local leaf=(-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE)
  certificate ca /CN=ca
  certificate server /CN=server "${leaf[@]}" -addext subjectAltName=IP:127.0.0.1
  certificate admin /O=system:masters/CN=admin "${leaf[@]}"
}

# Usage: start_apiserver BIN PORT STORE_URLS [OPTION...]
start_apiserver() {
  # Without a watch cache for config maps, the store itself serves their lists and watches.
  "$1/kube-apiserver" --watch-cache-sizes='configmaps#0' --etcd-compaction-interval=0 "${@:4}" \
    --etcd-servers="$3" --etcd-cafile=ca.crt --etcd-certfile=admin.crt --etcd-keyfile=admin.key \
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port="$2" --endpoint-reconciler-type=none \
    --client-ca-file=ca.crt --tls-cert-file=server.crt --tls-private-key-file=server.key \
    --service-account-issuer=https://127.0.0.1 --service-account-key-file=server.key \
    --service-account-signing-key-file=server.key --service-cluster-ip-range=10.96.0.0/24 >apiserver.log 2>&1 &
}

# Usage: start_s3 BIN IP. Serves https on PORT + 28, for the credentials in the AWS variables. Sets s3_server to its PID.
start_s3() {
  mkdir -p weed
  printf '{"identities":[{"name":"test","actions":["Admin"],"credentials":[{"accessKey":"%s","secretKey":"%s"}]}]}' \
    "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >s3.json
  "$1/weed" server -dir=weed -ip="$2" -ip.bind="$2" -master.telemetry=false -master.peers=none \
    -master.volumeSizeLimitMB=1024 -volume.max=100 -master.port=$((port + 20)) -master.port.grpc=$((port + 21)) \
    -volume.port=$((port + 22)) -volume.port.grpc=$((port + 23)) -filer.port=$((port + 24)) -filer.port.grpc=$((port + 25)) \
    -s3 -s3.port=$((port + 26)) -s3.port.grpc=$((port + 27)) -s3.port.https=$((port + 28)) -s3.port.iceberg=0 \
    -s3.config=s3.json -s3.cert.file=server.crt -s3.key.file=server.key \
    -filer.localSocket="$work/filer.sock" -s3.localSocket="$work/s3.sock" >>weed.log 2>&1 &
  # shellcheck disable=SC2034  # for the caller
  s3_server=$!
}

kill_member() {
  { kill -KILL "$member" && { wait "$member" || true; }; } 2>/dev/null
}

mkdir -p "$(dirname "$report")"
echo "<testsuite name=\"$suite\">" >"$report"
trap finish EXIT
trap 'exit 1' INT TERM
cd "$work"
