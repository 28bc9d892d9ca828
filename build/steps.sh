# Sourced by ./dev: runs the steps of a test command side by side, and reports their progress, times and results.

results=artifacts/test-results
passed=0 failed=0 skipped=0
declare -A step_pids=()

# begin_run NAME: logs and reports go to a folder of this name.
begin_run() {
  results="$results/$1"
  rm -rf "$results"
  mkdir -p "$results"
  trap stop_steps EXIT
}

# end_run [REMARK]: prints the summary and exits.
end_run() {
  local code=0
  echo "== time of each step (some run side by side)"
  cat "$results/times"
  printf '%6d s  in total\n' $SECONDS
  echo "== slowest classes"
  list_slowest_classes
  [ -z "${1:-}" ] || echo "$1"
  [ "$failed" = 0 ] || code=1
  if [ -n "${CI:-}" ] && { [ "$skipped" != 0 ] || [ -n "${1:-}" ]; }; then
    echo "Tests were skipped, and CI does not accept that."
    code=1
  fi
  echo "$passed passed, $failed failed, $skipped skipped" | tee "$results/total"
  exit $code
}

# start NAME COMMAND...: runs beside the steps after it. Do not call it in a condition, which would turn off `set -e`
# for the command.
start() {
  local name="$1" began=$SECONDS
  shift
  echo "== $name"
  # A process group of its own: it can be stopped as a whole, and does not ignore SIGINT as other background jobs do.
  set -m
  (
    trap 'printf "%6d s  %s\n" $((SECONDS - began)) "$name" >>"$results/times"' EXIT
    ("$@")
  ) >"$results/$name.log" 2>&1 </dev/null &
  step_pids[$name]=$!
  set +m
}

# finish NAME: waits for the step, shows its output, and counts a failure.
finish() {
  await_step "$1" && return 0
  echo "FAILED: $1"
  failed=$((failed + 1))
  return 1
}

# finish_tests PROJECT: like finish, but counts the tests in the project's report.
finish_tests() {
  local code=0
  await_step "$1" || code=$?
  count_tier "$1" $code
}

await_step() {
  local code=0
  while is_running "$1"; do
    timeout --foreground 30 tail -f -s 0.05 --pid "${step_pids[$1]}" /dev/null || show_progress
  done
  wait "${step_pids[$1]}" || code=$?
  unset "step_pids[$1]"
  echo "== $1 has ended"
  # Leaves out each passed test with its indented output.
  awk '/^[^ ]/ { is_passed = /^passed / } !is_passed' "$results/$1.log"
  return $code
}

is_running() { kill -0 "${step_pids[$1]}" 2>/dev/null; }

show_progress() {
  local name
  for name in "${!step_pids[@]}"; do
    is_running "$name" || continue
    awk -v name="$name" -v seconds=$SECONDS '
      /^passed / { p++ }
      /^failed / { f++ }
      END { printf "%3d:%02d  %s: %s\n", seconds / 60, seconds % 60, name, p + f ? (p + f) " tests done, failures: " (f + 0) : "running" }
    ' "$results/$name.log"
  done
}

# Stops the steps when a run is interrupted.
stop_steps() {
  local pid
  for pid in "${step_pids[@]}"; do kill -- "-$pid" 2>/dev/null || true; done
}

count_tier() {
  local project="$1" code="$2" p f s
  read -r p f s < <(counts "$results/$project.xml") || true
  if [ -z "${s:-}" ]; then
    echo "FAILED: $project left no report (exit code $code)"
    failed=$((failed + 1))
    return 0
  fi
  passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
  if [ $((p + f)) = 0 ]; then
    echo "FAILED: $project ran no test"
    failed=$((failed + 1))
  elif [ "$code" != 0 ] && [ "$f" = 0 ]; then
    echo "FAILED: $project ended with exit code $code though no test failed"
    failed=$((failed + 1))
  fi
}

# The ten classes whose tests took longest, without the time of their fixtures.
list_slowest_classes() {
  cat "$results"/*.xml 2>/dev/null | grep -o '<test [^>]*>' | LC_ALL=C awk '
    function value(name) { match($0, " " name "=\"[^\"]*"); return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) }
    { class = value("type"); seconds[class] += value("time") }
    END { for (class in seconds) printf "%6.0f s  %s\n", seconds[class], class }' | sort -rn | sed -n 1,10p || true
}

# counts FILE: passed, failed (with errors outside a test), skipped (with explicit tests that did not run)
counts() {
  [ -s "$1" ] || return 1
  grep -o '<assembly [^>]*>' "$1" | awk '
    function number(name) { return match($0, " " name "=\"[0-9]+\"") ? substr($0, RSTART + length(name) + 3) + 0 : 0 }
    { p += number("passed"); f += number("failed") + number("errors"); s += number("skipped") + number("not-run") }
    END { if (NR) print p, f, s }'
}
