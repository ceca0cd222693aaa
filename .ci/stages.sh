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

selected() { [[ "${selection:?} " == *" $1 "* ]]; }

# Usage: run STAGE... Runs those that are selected, one after the other. Records a failure for summarize, so that later stages still run.
run() {
  local stage
  for stage; do
    # In a subshell, time counts only the processes of this stage.
    if selected "$stage"; then (timed_stage); fi
  done
}

timed_stage() {
  local start=$SECONDS result=passed user system TIMEFORMAT='%0U %0S'
  echo "== $stage"
  { time "stage_$stage" 2>&1 || result=FAILED; } 2>"$scratch/$stage.time"
  read -r user system < <(tail -n 1 "$scratch/$stage.time")
  printf '== %-18s %s in %4d s with %4d s of CPU, from %4d s\n' "$stage" "$result" $((SECONDS - start)) $((user + system)) "$start" |
    tee -a "$scratch/stages"
}

# Like run, for the background: prints the output of each stage in one piece, when it completes.
buffered() {
  local name
  for name; do
    run "$name" >"$scratch/$name.log" 2>&1
    cat "$scratch/$name.log"
  done
}

# Gives background stages only spare CPU time, so any timeout must outlast the stages beside them.
when_idle() {
  renice -n 19 -p "$BASHPID" >/dev/null || true
  buffered "$@"
}

# Usage: pool JOB... A job is a list of stages. Runs one job for each core, because most start several processes.
pool() (
  local job stages
  for job; do
    while [ "$(jobs -pr | wc -l)" -ge "$(getconf _NPROCESSORS_ONLN)" ]; do wait -n; done
    read -ra stages <<<"$job"
    buffered "${stages[@]}" &
  done
  wait
)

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

list_slowest_classes() {
  echo '== the slowest test classes'
  { grep -hso '<testsuite .*' {metastore-*,metastore-server/metastore-*}/target/*-reports/TEST-*.xml || true; } |
    sed -nE 's/.* name="([^"]*\.)?([^".]*)" time="([0-9]+).*/\3 \2/p' | sort -rn | awk 'NR <= 20 { printf "%6d s %s\n", $1, $2 }'
}

# Usage: summarize LEAST. Fails if a stage or a test failed, or if fewer than LEAST tests ran.
summarize() {
  print_failures
  list_slowest_classes
  list_failures
  cat "$scratch/stages"
  echo "== total $SECONDS s with $(awk '{ cpu += $8 } END { print cpu }' "$scratch/stages") s of CPU, seed $SEED"
  # Counts test cases, because the header of a report omits nested classes and properties.
  # A lane may have no report in one of the two places.
  { cat {metastore-*,metastore-server/metastore-*}/target/*-reports/TEST-*.xml 2>/dev/null || true; } | tr '\n' ' ' | grep -oE '<testcase [^>]*> *(<(failure|error|skipped))?' | awk -v least="$1" '
    /<(failure|error)$| failure="/ { failed++ }
    /<skipped$/ { skipped++ }
    END { printf "%d passed, %d failed, %d skipped\n", NR - failed - skipped, failed, skipped; exit (failed > 0 || NR - skipped < least) }
  ' && ! grep -q FAILED "$scratch/stages"
}
