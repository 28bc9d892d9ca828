# Sourced by ./dev: runs all CI checks and counts the results.

results=artifacts/test-results
passed=0 failed=0 skipped=0

test_all() {
  rm -rf "$results"
  mkdir -p "$results"
  trap stop_background EXIT
  # dockerd runs itself again for each container, and spends a third of that start in Go's garbage collector.
  export GOGC=800
  # The compilers run too briefly to profit from being profiled.
  export DOTNET_TieredPGO=0
  step "install" ./dev install test || true
  step "workflow check" check_workflows || true
  background "format check" csharpier check .
  # One optimised build serves the analyzers, the tests and the native compiler.
  export RunAnalyzers=true
  if step "build" dotnet build Gantry.slnx -c Release -v quiet; then
    # A timeout far above the budget turns a hang into a reported failure. The first tier is CPU-bound and the second
    # mostly waits for the engine, so they run in parallel. The compiler runs at low priority, because some tests have
    # deadlines.
    background "publish" nice ./dev publish "$packages"
    background Gantry.Tests test_project Gantry.Tests 25m
    run_tier Gantry.DockerTests 20m
    finish_tier Gantry.Tests
    if finish "publish"; then
      use_packages
      run_tier Gantry.ClusterTests 68m
    fi
  fi
  finish "format check" || true

  echo "== slowest tests"
  slowest
  local code=0
  [ "$failed" = 0 ] || code=1
  if [ -n "${CI:-}" ] && [ "$skipped" != 0 ]; then
    echo "Tests were skipped, and CI does not accept that."
    code=1
  fi
  echo "$passed passed, $failed failed, $skipped skipped"
  exit $code
}

test_long() {
  export GANTRY_LONG=1
  tier Gantry.Tests --filter-class '*StackChangePlannerTests' '*PlacerPropertyTests'
  tier Gantry.ClusterTests --filter-class '*KillLoopTests' '*JobKillTests' '*FaultTests' '*MovingTasksTests' '*ShopTests' \
    '*WellKnownStacksTests' "$@"
}

csharpier() { dotnet tool restore >/dev/null && dotnet csharpier "$@"; }

# Formats the files that differ from the last commit, then builds and runs the fast tier.
check() {
  local files
  mapfile -t files < <(git diff --name-only --diff-filter=d HEAD -- '*.cs'; git ls-files --others --exclude-standard -- '*.cs')
  [ ${#files[@]} = 0 ] || csharpier format "${files[@]}"
  dotnet test --project tests/Gantry.Tests --no-progress "$@"
}

check_workflows() {
  if command -v actionlint >/dev/null; then
    actionlint .github/workflows/*.yml
  else
    echo "SKIPPED: the workflow check needs actionlint, or micromamba to install it"
    skipped=$((skipped + 1))
  fi
}

# The cluster tests run the published packages instead of the development build.
packages=artifacts/gantry
use_packages() { export GANTRY_BINARY="$PWD/$packages/gantry" GANTRY_PACKAGES="$PWD/$packages"; }

step() {
  local name="$1"
  shift
  echo "== $name"
  if "$@"; then return 0; fi
  echo "FAILED: $name"
  failed=$((failed + 1))
  return 1
}

# background NAME COMMAND...: runs beside the steps after it. `finish NAME` waits for it, shows its output and, as for any
# step, counts a failure.
declare -A background_pids=()
background() {
  local name="$1"
  shift
  # A process group of its own: it can be stopped as a whole, and does not ignore SIGINT as other background jobs do.
  set -m
  "$@" >"$results/$name.log" 2>&1 </dev/null &
  background_pids[$name]=$!
  set +m
}

finish() { step "$1" end_of "$1"; }

end_of() {
  local code=0
  wait "${background_pids[$1]}" || code=$?
  unset "background_pids[$1]"
  cat "$results/$1.log"
  return $code
}

# Stops the background jobs when a run is interrupted.
stop_background() {
  local pid
  for pid in "${background_pids[@]}"; do kill -- "-$pid" 2>/dev/null || true; done
}

run_tier() {
  local code=0
  echo "== $1"
  test_project "$@" || code=$?
  count_tier "$1" $code
}

# finish_tier PROJECT: like run_tier, for a tier that was started in the background
finish_tier() {
  local code=0
  echo "== $1"
  end_of "$1" || code=$?
  count_tier "$1" $code
}

test_project() {
  dotnet test --project "tests/$1" -c Release --no-build --no-progress --results-directory "$results" --timeout "$2" \
    --report-xunit-xml --report-xunit-xml-filename "$1.xml"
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

# The ten tests that took longest over all tiers, in seconds.
slowest() {
  cat "$results"/*.xml 2>/dev/null | grep -o '<test [^>]*>' |
    sed -E 's/.* name="([^"]*)".* time="([0-9.]*)".*/\2 \1/; s/&quot;/"/g; s/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g' |
    sort -rn | awk 'NR <= 10 { seconds = $1; sub(/^[^ ]* /, ""); printf "%6.1f s  %s\n", seconds, $0 }' || true
}

# counts FILE: passed, failed (with errors outside a test), skipped (with explicit tests that did not run)
counts() {
  [ -s "$1" ] || return 1
  grep -o '<assembly [^>]*>' "$1" | awk '
    function number(name) { return match($0, " " name "=\"[0-9]+\"") ? substr($0, RSTART + length(name) + 3) + 0 : 0 }
    { p += number("passed"); f += number("failed") + number("errors"); s += number("skipped") + number("not-run") }
    END { if (NR) print p, f, s }'
}
