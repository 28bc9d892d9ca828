# Sourced by ./dev: the tests on newer Docker Engines than this machine's. Each runs in the root of a Debian release, with
# that release's docker, nft and iptables. The roots stay in $state/engines; remove one to get its newest packages.

# The last entry uses containerd's image store, the default of Docker 29.
engines=(trixie sid sid-containerd)

# test_engines [ENGINE...]
test_engines() {
  local engine project line summary=() failures=0
  [ "$(id -u)" = 0 ] || die "Other engines need root."
  [ $# -gt 0 ] || set -- "${engines[@]}"
  install mmdebstrap
  for project in Gantry.EngineTests Gantry.SystemTests; do dotnet build "tests/$project" -c Release -v quiet; done
  install "${publish_packages[@]}"
  publish_binary "$packages" "$own_arch"
  mkdir -p "$results"
  for engine in "$@"; do
    make_root "$state/engines/${engine%-containerd}" "${engine%-containerd}" "${run_packages[@]%%=*}" docker-cli docker-buildx docker-registry procps wrk curl pebble
    passed=0 failed=0 skipped=0
    test_on "$engine" Gantry.EngineTests
    test_on "$engine" Gantry.SystemTests --filter-class '*ThreeMachinesTests' '*MeshTests' '*ThreeNodesTourTests' '*Ipv6Tests' '*FirewallReloadTests' '*MovingTasksTests' '*BuildTests' '*ImageTransferTests' '*RunCommandTests'
    summary+=("$engine: Docker Engine $(cat "$results/$engine.version"): $passed passed, $failed failed, $skipped skipped")
    failures=$((failures + failed))
  done
  if [[ " $* " == *" sid "* ]]; then
    GANTRY_NEWER_ENGINE="$state/engines/sid" GANTRY_BINARY="$PWD/$packages/gantry" test_cluster --filter-trait Tier=Engines ||
      failures=$((failures + 1))
  fi
  for line in "${summary[@]}"; do echo "$line"; done
  [ $failures = 0 ]
}

# make_root FOLDER RELEASE PACKAGE...
make_root() {
  local root="$1" release="$2" list
  shift 2
  list="$(IFS=,; echo "$*")"
  [ "$(cat "$root/packages" 2>/dev/null)" != "$list" ] || return 0
  say "unpacking Debian $release with its Docker Engine into $root"
  rm -rf --one-file-system "$root"
  mkdir -p "$root"
  # Reuse this machine's apt settings for the proxy and for accepting an outdated mirror.
  apt-config dump | grep -E '^Acquire::(http|Check-)' >"$root.conf" || true
  mmdebstrap --variant=minbase --include="$list" --aptopt="$root.conf" --dpkgopt=force-unsafe-io "$release" "$root" 2>"$root.log" ||
    die "mmdebstrap failed, see $root.log"
  echo "$list" >"$root/packages"
}

# test_on ENGINE PROJECT [OPTION...]
test_on() {
  local engine="$1" project="$2" root="$state/engines/${1%-containerd}" in_containerd=false code=0
  shift 2
  echo "== $project on $engine"
  rm -f "$results/$engine.version" "$results/$engine-$project.xml"
  [ "$engine" = "${engine%-containerd}" ] || in_containerd=true
  mkdir -p "$root/etc/docker"
  echo "{\"features\": {\"containerd-snapshotter\": $in_containerd}}" >"$root/etc/docker/daemon.json"
  in_root "$root" bash -euc '
    results="$1" engine="$2" project="$3" binary="$4"
    shift 4
    ./dev install
    docker version --format "{{.Server.Version}}" >"$results/$engine.version"
    code=0
    GANTRY_BINARY="$binary" dotnet "artifacts/bin/$project/release/$project.dll" --progress off --timeout 30m --results-directory "$results" \
      --report-xunit-xml --report-xunit-xml-filename "$engine-$project.xml" "$@" || code=$?
    ./dev down
    exit $code' bash "$results" "$engine" "$project" "$PWD/$packages/gantry" "$@" || code=$?
  count_tier "$engine-$project" $code
}

# in_root ROOT COMMAND...: with this checkout and the SDK in it, and with processes, mounts and a network of its own, which
# all end with the command.
in_root() {
  local root="$1" sdk
  sdk="$(dirname "$(readlink -f "$(command -v dotnet)")")"
  shift
  # Remove leftovers of earlier runs: a killed engine leaves its containers behind.
  rm -rf --one-file-system "$root/var/lib/docker" "$root/tmp"
  mkdir -m 1777 "$root/tmp"
  unshare --mount --net --pid --fork --kill-child --propagation private bash -euc '
    root="$1" sdk="$2" here="$PWD"
    shift 2
    ip link set lo up
    mount --bind "$root" "$root"
    mount -t proc proc "$root/proc"
    mount -t sysfs sysfs "$root/sys"
    mount --rbind /sys/fs/cgroup "$root/sys/fs/cgroup"
    mount --rbind /dev "$root/dev"
    mount -t tmpfs tmpfs "$root/run"
    for folder in "$sdk" "$here"; do
      mkdir -p "$root$folder"
      mount --bind "$folder" "$root$folder"
    done
    cd "$root"
    pivot_root . mnt
    cd "$here"
    umount -l /mnt
    exec env -i DOTNET_CLI_TELEMETRY_OPTOUT=1 HOME=/root DOTNET_ROOT="$sdk" PATH="$sdk:/usr/sbin:/usr/bin:/sbin:/bin" "$@"' bash "$root" "$sdk" "$@"
}
