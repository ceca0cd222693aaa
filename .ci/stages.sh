# shellcheck shell=bash
# Sourced by .ci/run in the repository's root. Runs timed stages and summarizes their results.
rm -rf {metastore-*,metastore-server/metastore-*}/target/*-reports

# In memory, a test's fsync does not wait for the writes of a concurrent stage. Containers often have a tiny /dev/shm.
if [ -w /dev/shm ] && [ "$(df -Pk /dev/shm | awk 'NR == 2 { print $4 }')" -ge $((8 << 20)) ] &&
  ! grep -q ' /dev/shm .*noexec' /proc/mounts; then
  scratch=$(mktemp -d /dev/shm/ci.XXXX)
else
  scratch=$(mktemp -d)
fi
trap 'rm -rf "$scratch"' EXIT

# Usage: stage NAME COMMAND... Records a failure for summarize, so that later stages still run.
stage() {
  local start=$SECONDS result=passed
  echo "== $1"
  "${@:2}" || result=FAILED
  printf '== %-20s %s in %4d s, from %4d s\n' "$1" "$result" $((SECONDS - start)) "$start" | tee -a "$scratch/stages"
}

# Prints a background command's output in one piece, when it completes.
buffered() {
  local log=$scratch/$BASHPID.log
  "$@" >"$log" 2>&1
  cat "$log"
}

# Gives a background command only spare CPU time, so any timeout must outlast the stages beside it.
when_idle() {
  renice -n 19 -p "$BASHPID" >/dev/null || true
  buffered "$@"
}

# Tests write their stack traces, logs and seeds to files, which a CI machine may not keep.
print_failures() {
  local report
  for report in {metastore-*,metastore-server/metastore-*}/target/*-reports/TEST-*.xml; do
    if grep -qsE '<(failure|error)[ />]' "$report"; then
      echo "== $report"
      grep -E -m 3 -B 1 -A 30 '<(failure|error)[ />]' "$report"
      report=${report/TEST-/}
      tail -n 60 "${report%.xml}-output.txt" 2>/dev/null || true
    fi
  done | cut -c1-400
}

# Names each report's first failure. This comes last, because a CI service may keep only the end of the output.
list_failures() {
  grep -hsE -m 1 -B 1 --no-group-separator '<(failure|error)[ />]' \
    {metastore-*,metastore-server/metastore-*}/target/*-reports/TEST-*.xml | cut -c1-300 || true
}

# Fails if a stage or a test failed, or if no test ran.
summarize() {
  print_failures
  list_failures
  cat "$scratch/stages"
  echo "== total $SECONDS s"
  # Counts test cases, because the header of a report omits nested classes and properties.
  # A lane may have no report in one of the two places.
  { cat {metastore-*,metastore-server/metastore-*}/target/*-reports/TEST-*.xml 2>/dev/null || true; } | tr '\n' ' ' | grep -oE '<testcase [^>]*> *(<(failure|error|skipped))?' | awk '
    /<(failure|error)$| failure="/ { failed++ }
    /<skipped$/ { skipped++ }
    END { printf "%d passed, %d failed, %d skipped\n", NR - failed - skipped, failed, skipped; exit (failed > 0 || NR == skipped + 0) }
  ' && ! grep -q FAILED "$scratch/stages"
}
