#!/usr/bin/env bash
# sandbox.sh KIND COMMAND...: runs a command with its own Docker Engine, network, processes and temporary files, which all
# end with it. The tools that build/tools.sh has unpacked appear in /usr and /opt. Needs root. It keeps tests from changing
# the machine, and is no security boundary.
#
#   disk     only processes and temporary files; without the right to mount, the command runs directly
#   engine   the core tools, and the image busybox
#   system   all tools and images
#   bench    like system, on the real disk
#
# All engines are those of Debian unstable, with containerd's image store, as a new installation of Docker has it.
# GANTRY_TEST_ENGINE=trixie selects that of Debian 13 (26.1), and bookworm that of Debian 12 (20.10), with the classic store.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
cache="${GANTRY_DEV_CACHE:-/var/cache/gantry-dev}"
export PATH="$cache/bin:$PATH"

if [ $$ != 1 ]; then
  if [ "$1" = disk ] && ! unshare --mount true 2>/dev/null; then exec "${@:2}"; fi
  scratch="$(mktemp -d "$cache/sandbox.XXXXXX")"
  trap 'rm -rf --one-file-system "$scratch"' EXIT
  # With a trap, bash waits for the sandbox to end before it removes the folder.
  trap 'exit 130' INT TERM
  namespaces=(--mount --pid)
  [ "$1" = disk ] || namespaces+=(--net)
  unshare "${namespaces[@]}" --fork --kill-child --mount-proc build/sandbox.sh "$scratch" "$@"
  exit
fi

scratch="$1" kind="$2"
shift 2
say() { echo "dev: $*" >&2; }
. build/engine.sh

has_all_tools() { [ "$kind" = system ] || [ "$kind" = bench ]; }

# A disk that ignores flushes, so that stores and engines do not wait for the real one, or for each other. It is not a
# tmpfs, which nfs-ganesha cannot export.
mount_scratch_disk() {
  truncate -s 64G "$scratch/disk" &&
    mkfs.ext4 -q -m 0 -O ^has_journal "$scratch/disk" &&
    mount -o loop,nobarrier,noinit_itable "$scratch/disk" "$scratch"
}

# cover FOLDER [LAYER...]: adds the files of the layers to the folder, and keeps changes to it in the sandbox.
cover() {
  local changes="$scratch/changes$1" IFS=:
  local layers=("${@:2}" "$1")
  mkdir -p "$changes"/{files,work}
  mount -t overlay -o "lowerdir=${layers[*]},upperdir=$changes/files,workdir=$changes/work" overlay "$1"
}

mount_tools() {
  local tools=("$cache/debian/core") programs=() engine="$cache/debian/engine-${GANTRY_TEST_ENGINE:-sid}"
  if [ -d "$engine/usr" ]; then
    tools=("$engine" "${tools[@]}")
  elif [ -n "${GANTRY_TEST_ENGINE:-}${CI:-}" ]; then
    say "There is no Docker Engine in $engine. Set GANTRY_DEBIAN_MIRROR, and run ./dev install test."
    exit 1
  else
    say "the tests use this distribution's Docker Engine, because apt has no Debian mirror; set GANTRY_DEBIAN_MIRROR"
  fi
  if has_all_tools; then tools+=("$cache/debian/system") programs=("$cache/opt"); fi
  cover /usr "${tools[@]/%//usr}"
  cover /etc "${tools[@]/%//etc}"
  cover /opt "${programs[@]}"
}

# The source is relative, because a cache in /tmp is hidden meanwhile.
replace_with_empty_folder() {
  mkdir -p ".$1" "$1"
  mount --no-canonicalize --bind ".$1" "$1"
}

mount_folders() {
  local index
  # These may be in a folder that is covered or replaced below.
  local kept=(/sys/fs/cgroup "$PWD" "$(dirname "$(readlink -f "$(command -v dotnet)")")" ${GANTRY_CORPUS:+"$GANTRY_CORPUS"} "$cache")
  cd "$scratch"
  for index in "${!kept[@]}"; do
    mkdir -p "kept/$index"
    mount --rbind "${kept[$index]}" "kept/$index"
  done

  if [ "$kind" != disk ]; then
    mount_tools
    cover /var/lib
    cover /var/log
    # A new sysfs shows the interfaces of the new network.
    mount -t sysfs sysfs /sys
    replace_with_empty_folder /var/lib/docker
    replace_with_empty_folder /run
    mkdir /run/lock
  fi
  replace_with_empty_folder /tmp
  chmod 1777 /tmp

  for index in "${!kept[@]}"; do
    mkdir -p "${kept[$index]}"
    mount --no-canonicalize --no-mtab --move "kept/$index" "${kept[$index]}"
  done
  # The machines of a lab have their own mount namespaces, and must see the small disks that tests mount here.
  mount --make-shared /tmp
  cd "$OLDPWD"
}

# The machine's own settings would apply to every engine. The rest is what the scripts of the packages would do.
configure_tools() {
  rm -f /etc/docker/daemon.json
  if [ "${GANTRY_TEST_ENGINE:-sid}" = sid ] && [ -d "$cache/debian/engine-sid/usr" ]; then
    mkdir -p /etc/docker
    echo '{"features": {"containerd-snapshotter": true}}' >/etc/docker/daemon.json
  fi
  ldconfig -X
  getent passwd sshd >/dev/null || echo 'sshd:x:64000:65534::/run/sshd:/usr/sbin/nologin' >>/etc/passwd
}

# A default route and a resolver that knows no name, so that a pull from a public registry fails at once.
create_network() {
  unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  ip link set lo up
  ip netns add router
  ip link add eth0 type veth peer name eth0 netns router
  ip -n router address add 192.0.2.1/24 dev eth0
  ip -n router link set eth0 up
  ip address add 192.0.2.2/24 dev eth0
  ip link set eth0 up
  ip route add default via 192.0.2.1
  rm -f /etc/resolv.conf /etc/hosts
  echo 'nameserver 192.0.2.1' >/etc/resolv.conf
  printf '127.0.0.1 %s\n' localhost "$HOSTNAME" >/etc/hosts
  nsenter --net=/run/netns/router dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --pid-file --address='/#/'
}

start_private_engine() {
  # The user's variables and current context may name another engine.
  unset "${!DOCKER_@}"
  export DOCKER_CONFIG=/run/docker-client
  mount_cgroups
  setsid dockerd >/var/log/dockerd.log 2>&1 </dev/null &
  wait_until 60 engine_answers && return 0
  tail -n 20 /var/log/dockerd.log >&2
  say "The Docker Engine of the tests did not start within 60 s. Its last log lines are above."
  exit 1
}

make_images() {
  import_busybox
  has_all_tools || return 0
  # A docker command without buildx warns at each build, so the output is shown only after a failure.
  samples/shop/make-images 2>/var/log/images.log || { cat /var/log/images.log >&2; exit 1; }
  build/monitor-images.sh /opt/monitor-programs
  build/s3-images.sh
}

# The first process of a namespace ignores the signals that it does not trap.
trap 'exit 130' INT TERM
unset TMPDIR
[ "$kind" = bench ] || mount_scratch_disk || say "no loop device can be mounted, so the tests use the slower real disk"
mount_folders
if [ "$kind" != disk ]; then
  configure_tools
  create_network
  start_private_engine
  make_images
fi
"$@"
