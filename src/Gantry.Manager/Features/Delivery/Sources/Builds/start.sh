# The main process of a builder. It runs a Docker Engine inside the container, so that the container's limits apply to all of a
# build: its steps, downloads and exports. The manager runs the other scripts with exec. They need only BusyBox.
set -eu

stop() {
  killall -q docker-buildx dockerd || true
  [ -z "${engine:-}" ] || wait "$engine"
  killall -q containerd || true
  wait
  rm -rf /var/lib/docker/gantry/files
  [ ! -e /run/disk-full ] || rm -rf /var/lib/docker/* || true
  exit "$1"
}
trap 'stop 0' TERM
trap 'stop 1' USR1

# The inner engine creates its cgroups below that of the container.
for hierarchy in $(awk '$3 ~ /^cgroup/ { print $2 }' /proc/mounts); do
  mount -o remount,bind,rw "$hierarchy"
done

# In cgroup v2, a group with processes cannot have children with controllers. source: moby, hack/dind
if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
  mkdir /sys/fs/cgroup/init
  until sed 's/[^ ]*/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control; do
    xargs -rn1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/init/cgroup.procs || true
  done 2>/dev/null
fi

# If dockerd starts containerd, it waits only 15 s for it. With the CPU share of a build, that is too short on a busy node.
printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >/run/containerd.toml
run_daemon() {
  "$@" >>/run/engine.log 2>&1 || true
  touch /run/engine-ended
}
run_daemon containerd --config /run/containerd.toml --root /var/lib/docker/containerd --address /run/containerd/containerd.sock &
until [ -S /run/containerd/containerd.sock ] || [ -e /run/engine-ended ]; do sleep 0.02; done
[ -e /run/engine-ended ] || run_daemon dockerd --containerd /run/containerd/containerd.sock --bridge none --iptables=false --ip6tables=false --ip-forward=false --userland-proxy=false &
engine=$!

# The services of the node keep the reserve of the disk budget, at least 256 MiB, and a hundredth of the inodes.
is_disk_full() {
  stat -f -c '%S %b %a %c %d' /var/lib/docker |
    awk -v divisor="$RESERVE_DIVISOR" -v limit="$MAX_RESERVE_BYTES" \
      '{ free = $1 * $3; exit !(free < 268435456 || (free < limit + 0 && $3 < $2 / divisor) || $5 < $4 / 100) }'
}

while true; do
  if is_disk_full; then
    touch /run/disk-full
  fi
  # Without containerd, dockerd keeps its socket open and does not answer.
  if [ -e /run/disk-full ] || [ -e /run/engine-ended ]; then
    killall -q docker-buildx || true
  fi
  sleep 0.2
done
