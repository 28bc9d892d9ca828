# Sourced by ./dev: the test commands. The trait `Tier` marks the exceptions; see tests/Gantry.Testing/Tier.cs.

packages=artifacts/gantry
# The folders of Gantry.SystemTests.
areas=(network ingress managers data tasks compose clients setup)

test_core() {
  local tools=core filter=(--filter-not-trait Tier=System Tier=Release) remark='' is_ready=true
  if [ "$(id -u)" != 0 ]; then
    tools=fast filter+=(Needs=Root)
    remark="Left out, because they need root: Gantry.EngineTests, Gantry.SystemTests, and the tests with the trait Needs=Root."
  fi
  # The analyzers take half of a build. `./dev check` and CI run them.
  [ -n "${CI:-}" ] || export RunAnalyzers="${RunAnalyzers:-false}"
  begin_run core
  install_for $tools
  start tools fetch_tools $tools
  start build build_project Gantry.slnx -p:BuildWebUi=false
  start "format check" csharpier check .
  finish "format check" || true
  finish tools || is_ready=false
  finish build || is_ready=false
  $is_ready || end_run

  # A process runs one simulated cluster at a time. The two halves take about equally long.
  local half=(Gantry.SimulatedTests.{Backups,Sources})
  start_tests Gantry.SimulatedTests@1 disk 50m "${filter[@]}" --filter-namespace "${half[@]}"
  start_tests Gantry.SimulatedTests@2 disk 50m "${filter[@]}" --filter-not-namespace "${half[@]}"
  start_tests Gantry.UnitTests disk 50m "${filter[@]}"
  finish_tests Gantry.UnitTests
  if [ $tools = core ]; then
    start_tests Gantry.EngineTests engine 20m "${filter[@]}"
    start_tests Gantry.SystemTests engine 15m --filter-trait Tier=Core
    finish_tests Gantry.EngineTests
    finish_tests Gantry.SystemTests
  fi
  finish_tests Gantry.SimulatedTests@1
  finish_tests Gantry.SimulatedTests@2
  end_run "$remark"
}

# test_system [AREA...]: the slow tests of the other projects always run, beside the native compiler.
test_system() {
  local area project namespaces=() others=(Gantry.{Unit,Engine,Simulated}Tests)
  [ $# != 0 ] || set -- "${areas[@]}" classic-store old-engine
  for area in "$@"; do
    [[ " ${areas[*]} smoke classic-store old-engine " == *" $area "* ]] || die "There is no area '$area'. Choose from: ${areas[*]} smoke classic-store old-engine"
    [[ " ${areas[*]} " != *" $area "* ]] || namespaces+=("Gantry.SystemTests.${area^}")
  done
  [ "$(id -u)" = 0 ] || die "The system tests need root. Run ./dev test-system as root."
  begin_run system
  install_for system
  start tools fetch_tools system
  start build build_project Gantry.slnx
  finish build || end_run
  start "native binary" publish_binary_in_background
  finish tools || end_run

  start "workflow check" check_workflows
  start_tests Gantry.UnitTests disk 15m --filter-trait Tier=System
  start_tests Gantry.EngineTests engine 15m --filter-trait Tier=System
  start_tests Gantry.SimulatedTests disk 20m --filter-trait Tier=System
  finish "workflow check" || true
  command -v actionlint >/dev/null || skipped=$((skipped + 1))
  for project in "${others[@]}"; do finish_tests "$project"; done
  finish "native binary" || end_run
  start packages pack_for_tests
  finish packages || end_run

  use_packages
  if [ ${#namespaces[@]} != 0 ]; then
    start_tests Gantry.SystemTests system 90m --filter-namespace "${namespaces[@]}" --filter-not-trait Tier=Faults
    finish_tests Gantry.SystemTests
  fi
  if [[ " $* " == *" smoke "* ]]; then
    start_tests Gantry.SystemTests@smoke system 30m --filter-trait Tier=Smoke
    finish_tests Gantry.SystemTests@smoke
  fi
  if [[ " $* " == *" old-engine "* ]]; then test_other_engine bookworm; fi
  if [[ " $* " == *" classic-store "* ]]; then test_other_engine trixie; fi
  end_run
}

# test_other_engine RELEASE: repeats the engine's contract and the main paths on the engine of that Debian release.
test_other_engine() {
  local -x GANTRY_TEST_ENGINE="$1"
  start_tests "Gantry.EngineTests@$1" engine 20m
  finish_tests "Gantry.EngineTests@$1"
  start_tests "Gantry.SystemTests@$1" system 20m --filter-trait Tier=EveryEngine
  finish_tests "Gantry.SystemTests@$1"
}

# test_long [RUN [ARGUMENT...]]: without a name, every run, even if one fails.
test_long() {
  local run failures=()
  case "${1:-}" in
    faults)  test_faults "${@:2}" ;;
    fuzz)    GANTRY_FUZZ=200000 test_fast --filter-class '*FuzzTests' "${@:2}" ;;
    engines) test_engines "${@:2}" ;;
    stateful) test_stateful "${@:2}" ;;
    year)    test_simulated --filter-class '*YearTests' "${@:2}" ;;
    scale)   test_native --filter-class '*.ScaleTests' "${@:2}" ;;
    soak)    GANTRY_LONG=1 test_native --filter-class '*ShopSoakTests' "${@:2}" ;;
    upgrade) test_upgrade "${@:2}" ;;
    clients) test_clients ;;
    vm)      test_vm ;;
    fresh)   exec tests/fresh-machine.sh "${@:2}" ;;
    '')
      for run in fuzz faults stateful year soak scale upgrade clients engines vm fresh; do ./dev test-long $run || failures+=("$run"); done
      [ ${#failures[@]} = 0 ] || die "These long runs failed: ${failures[*]}"
      ;;
    *) die "There is no long run '$1'. See ./dev help." ;;
  esac
}

test_stateful() {
  prepare_tests system
  build/sandbox.sh disk samples/stores/make-images --root-only
  GANTRY_LONG=1 test_cluster --filter-trait Tier=Stateful "$@"
}

test_upgrade() {
  prepare_tests system
  prepare_baseline
  test_native --filter-class '*ShopUpgradeTests' "$@"
}

test_clients() {
  install_for system
  fetch_tools core
  build_project src/Gantry -p:BuildWebUi=false
  # Outside the repository, whose build settings would apply to the generated code.
  rm -rf "$cache/clients"
  tests/api-clients.sh build "$cache/clients"
  build/sandbox.sh engine tests/api-clients.sh run "$cache/clients"
}

test_faults() {
  export GANTRY_LONG=1
  test_fast --filter-class '*StackChangePlannerTests' '*PlacerPropertyTests'
  test_native --filter-class '*KillLoopTests' '*JobKillTests' '*FaultTests' '*MovingTasksTests' '*ShopTests' \
    '*WellKnownStacksTests' '*TunnelTests' '*ImageEditTests' "$@"
}

# Formats the files that differ from the last commit, then builds with the analyzers and runs the unit tests.
check() {
  local files
  mapfile -t files < <(git diff --name-only --diff-filter=d HEAD -- '*.cs'; git ls-files --others --exclude-standard -- '*.cs')
  [ ${#files[@]} = 0 ] || csharpier format "${files[@]}"
  test_fast "$@"
}

# simulate [COUNT [FIRST]]: a process runs one cluster at a time, so each core gets a process and a share of the seeds.
simulate() {
  local count="${1:-100}" first="${2:-$((RANDOM * 32768))}"
  prepare_tests fast
  build_project tests/Gantry.UnitTests -p:BuildWebUi=false
  build_project tests/Gantry.SimulatedTests -p:BuildWebUi=false
  begin_run simulation
  # A generated workload has no engines, and takes far less time.
  run_seeds Gantry.UnitTests '*.Generated_workloads_*' "$first" $((20 * count))
  run_seeds Gantry.SimulatedTests '*_steps_of_a_seed_break_no_rule' "$first" "$count"
  end_run
}

# run_seeds PROJECT METHOD FIRST COUNT
run_seeds() {
  local first="$3" count="$4" cores share step steps=()
  for ((cores = $(nproc); count > 0; cores--)); do
    share=$(((count + cores - 1) / cores))
    steps+=("$1@$first")
    GANTRY_SEEDS="$first $share" start_tests "${steps[-1]}" disk $((30 + 2 * share))m --filter-method "$2"
    first=$((first + share)) count=$((count - share))
  done
  for step in "${steps[@]}"; do finish_tests "$step"; done
}

test_fast() { test_in_process Gantry.UnitTests "$@"; }

test_simulated() { test_in_process Gantry.SimulatedTests "$@"; }

# test_in_process PROJECT [OPTION...]: with options, the caller chooses the tests.
test_in_process() {
  local filter=()
  [ "$(id -u)" = 0 ] || filter+=(--filter-not-trait Needs=Root)
  [ $# != 1 ] || filter+=(--filter-not-trait Tier=System Tier=Release)
  prepare_tests fast
  build_project "tests/$1" -p:BuildWebUi=false
  run_tests "$1" disk "${filter[@]}" "${@:2}"
}

test_docker() {
  prepare_tests core
  build_project tests/Gantry.EngineTests -p:BuildWebUi=false
  run_tests Gantry.EngineTests engine "$@"
}

test_cluster() {
  prepare_tests system
  build_project tests/Gantry.SystemTests
  [ $# != 0 ] || set -- --filter-not-trait Tier=Release
  run_tests Gantry.SystemTests system "$@"
}

test_native() {
  prepare_tests system
  publish_binary "$packages" "$own_arch"
  pack_for_tests
  use_packages
  test_cluster "$@"
}

# prepare_tests fast|core|system
prepare_tests() {
  [ "$1" = fast ] || [ "$(id -u)" = 0 ] || die "These tests need root. Without it, run ./dev check or ./dev test."
  install_for "$1"
  fetch_tools "$1"
}

# Every test command builds this one configuration, so that each reuses the work of the others. The compilers run too briefly
# to profit from being profiled.
build_project() { DOTNET_TieredPGO=0 dotnet build -c Release -v quiet "$@"; }

csharpier() { dotnet tool restore >/dev/null && dotnet csharpier "$@"; }

check_workflows() {
  if command -v actionlint >/dev/null; then
    actionlint .github/workflows/*.yml
  else
    echo "SKIPPED: the workflow check needs actionlint, or micromamba to download it"
  fi
}

# At low priority, because tests with deadlines run beside it.
publish_binary_in_background() {
  renice -n 10 $BASHPID >/dev/null
  DOTNET_TieredPGO=0 publish_binary "$packages" "$own_arch"
}

# On a private engine, so that this machine's gantry:latest stays. No test depends on the size of the package.
pack_for_tests() { DPKG_DEB_COMPRESSOR_LEVEL=0 build/sandbox.sh engine ./dev pack; }

# Makes the cluster tests run the published packages instead of the development build.
use_packages() { export GANTRY_BINARY="$PWD/$packages/gantry" GANTRY_PACKAGES="$PWD/$packages"; }

# start_tests PROJECT[@LABEL] SANDBOX TIMEOUT OPTION...: a timeout far above the usual time turns a hang into a reported failure.
start_tests() {
  # The runner only cancels, which does not end a test that spins.
  kill_after=$((${3%m} + 2))m start "$1" run_tests "${1%@*}" "$2" --timeout "$3" --no-ansi --progress off --output detailed --results-directory "$results" \
    --report-xunit-xml --report-xunit-xml-filename "$1.xml" "${@:4}"
}

# run_tests PROJECT SANDBOX OPTION...: SANDBOX is a kind of build/sandbox.sh. The variable kill_after limits the time.
run_tests() {
  # dockerd runs itself again for each container, and spends a third of that start in Go's garbage collector.
  # The tests compile much code that runs once, and mapping each piece of it twice is slow.
  # By default, .NET optimizes a method after 30 calls, which most methods never pay back here.
  GOGC=800 DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=0x2000 \
    build/sandbox.sh "$2" timeout --foreground --signal KILL "${kill_after:-0}" \
    dotnet "artifacts/bin/$1/release/$1.dll" "${@:3}"
}
