# Sourced by ./dev before anything else: sets up a root file system in which an engine can run.

# Container engines remount "/", which the kernel refuses if "/" is an ordinary folder, as in a plain chroot. In that
# case the script moves into a mount namespace whose root is a bind mount of "/", or joins that of its running engine,
# and mounts any missing kernel file systems. It leaves no mounts behind.
#
# It must be the root of the namespace, not of the process alone: `docker exec` joins a container by its namespace, and
# with a chroot it lands in the root of the machine outside.
enter_usable_root() {
  local engine here="$PWD"
  [ "$(id -u)" = 0 ] || return 0
  grep -qE '^[0-9]+ [0-9]+ [^ ]+ [^ ]+ / ' /proc/self/mountinfo 2>/dev/null && return 0
  engine="$(cat "$state/dockerd.pid" 2>/dev/null || true)"
  if [ -n "$engine" ] && [ "$(cat "/proc/$engine/comm" 2>/dev/null)" = dockerd ]; then
    exec nsenter --target "$engine" --mount --root --wd "$here/dev" "$@"
  fi
  exec unshare --mount --propagation unchanged sh -ec '
    [ -e /proc/self ] || mount -t proc proc /proc
    [ -e /sys/kernel ] || mount -t sysfs sysfs /sys
    [ -e /dev/pts/ptmx ] || mount -t devpts -o newinstance,ptmxmode=0666,mode=620 devpts /dev/pts
    mkdir -p /run/gantry-root
    mount --rbind / /run/gantry-root
    exec perl -e "$0" "$@"' "$pivot" "$here/dev" "$@"
}

# Uses perl, which every Debian system has. Between these system calls, separate programs would be looked up in the
# wrong root.
pivot='
  use POSIX qw(uname);
  use Fcntl;
  my ($mount, $setns, $pivot_root, $umount) = (uname)[4] eq "aarch64" ? (40, 268, 41, 39) : (165, 308, 155, 166);
  my ($here, $none, $root) = (".", "none", "/");
  sysopen(my $namespace, "/proc/self/ns/mnt", O_RDONLY) or die "dev: /proc/self/ns/mnt: $!\n";
  sysopen(my $folder, "/run/gantry-root", O_RDONLY) or die "dev: /run/gantry-root: $!\n";
  syscall($setns, fileno($namespace), 0x20000) == 0 or die "dev: setns: $!\n";            # CLONE_NEWNS: to its own root
  syscall($mount, $none, $root, 0, 0x44000, 0) == 0 or die "dev: mount: $!\n";             # MS_REC | MS_PRIVATE
  chdir($folder) or die "dev: chdir: $!\n";
  syscall($pivot_root, $here, $here) == 0 or die "dev: pivot_root: $!\n";
  syscall($umount, $here, 2) == 0 or die "dev: umount: $!\n";                              # MNT_DETACH
  chdir("/") or die "dev: chdir: $!\n";
  exec(@ARGV) or die "dev: $ARGV[0]: $!\n";'
