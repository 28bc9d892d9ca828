# Sourced by ./dev: lists and installs the required packages. An entry is a Debian/Ubuntu package; `package=command` is
# satisfied by the command too, whoever installed it.

# What Gantry's own package depends on. None of these starts a service.
gantry_packages=(
  nftables=nft            # published ports
  iptables                # the engine's own rules
  iproute2=ip
  wireguard-tools=wg      # encrypted traffic between nodes
  libsqlite3-0            # the state
  ca-certificates         # brings OpenSSL too, which .NET needs for TLS
  tzdata                  # the time zones of schedules
)

run_packages=(
  "${gantry_packages[@]}"
  docker.io=dockerd       # the engine
  busybox-static          # the image of samples, where no registry answers
  wireguard-go            # the mesh, where the kernel has no WireGuard
)

publish_packages=(
  clang                   # links the native binary
  zlib1g-dev
  xz-utils=xz             # packs the .deb
)

# For cross-compiling to the other architecture.
cross_packages=(
  lld
  gcc-aarch64-linux-gnu
  libc6-dev-arm64-cross   # only recommended by the compiler
)

# Tests install only what they need outside of their sandbox. build/tools.sh lists the rest.
core_packages=(
  "${gantry_packages[@]}"
  git=git                 # deploys from git
  debootstrap             # the images of samples/shop
)

system_packages=(
  "${core_packages[@]}"
  "${publish_packages[@]}"
  systemd=systemd-analyze # checks the units of the installed package; booting it is not needed
  npm=npm                 # downloads the provider for single sign-on
)

# install_for fast|core|system
install_for() {
  case "$1" in
    fast)   install libsqlite3-0 ca-certificates tzdata git=git ;;
    core)   install "${core_packages[@]}" ;;
    system) install "${system_packages[@]}" ;;
  esac
}

is_installed() {
  local package="${1%%=*}" command="${1#*=}"
  if [ "$command" != "$1" ] && command -v "$command" >/dev/null; then return 0; fi
  [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" = installed ]
}

list_missing() {
  local entry
  for entry in "$@"; do is_installed "$entry" || echo "${entry%%=*}"; done
}

install() {
  local missing
  mapfile -t missing < <(list_missing "$@")
  [ ${#missing[@]} = 0 ] && return 0
  command -v apt-get >/dev/null ||
    die "This machine has no apt-get. Install these by hand, then run ./dev again: ${missing[*]}"
  [ "$(id -u)" = 0 ] || die "Installing needs root. Run: sudo apt-get install --no-install-recommends ${missing[*]}"

  say "installing with apt-get: ${missing[*]}"
  apt_get update
  apt_get install -y --no-install-recommends "${missing[@]}"
  mkdir -p "$cache"
  printf '%s\n' "${missing[@]}" >>"$cache/installed"
}

# Quiet unless it fails. Without systemd a package must not start its service (RUNLEVEL=1 says so to invoke-rc.d): ./dev
# starts the engine itself.
apt_get() {
  local log
  log="$(mktemp)"
  local environment=(DEBIAN_FRONTEND=noninteractive)
  [ -d /run/systemd/system ] || environment+=(RUNLEVEL=1)
  if ! env "${environment[@]}" apt-get -q -o DPkg::Lock::Timeout=120 "$@" >"$log" 2>&1 </dev/null; then
    cat "$log" >&2
    rm -f "$log"
    die "apt-get $* failed; its output is above."
  fi
  rm -f "$log"
}
