# Sourced by ./dev: lists and installs the required packages. An entry is a Debian/Ubuntu package; `package=command` is
# satisfied by the command too, whoever installed it.

run_packages=(
  docker.io=dockerd       # the engine
  busybox-static          # the image of samples and tests, where no registry answers
  nftables=nft            # published ports
  iptables                # the engine's own rules
  iproute2=ip
  wireguard-tools=wg      # encrypted traffic between nodes
  wireguard-go            # the same without the kernel's help
  libsqlite3-0            # the state
  ca-certificates         # brings OpenSSL too, which .NET needs for TLS
  tzdata                  # the time zones of schedules
)

test_packages=(
  strace                  # sees what is flushed to the disk
  docker-registry         # private registries
  skopeo                  # a client of the cluster's registry
  docker-compose          # the other tool that takes stacks down
  expect                  # terminals
  zsh fish                # their completion scripts
  dnsutils=dig
  knot-dnsutils=kdig      # a second opinion on answers
  knot-dnssecutils=kzonecheck # reads the exported zone
  dnsperf
  dnsmasq-base=dnsmasq    # reads the exported hosts file
  pebble                  # certificates by ACME
  curl                    # HTTPS from other networks
  caddy                   # reads the exported routes
  chromium                # the web UI
  wrk                     # HTTP load
  iperf3                  # one stream between containers
  nghttp2-client=h2load   # HTTP load on a unix socket
  openssh-server=sshd     # machines that are added over SSH
  openssh-client=ssh
  shellcheck              # what is run on them
  faketime                # a server that was off at night
  attr=getfattr           # what survives the move of a volume
  acl=setfacl
  procps=ps
  systemd=systemd-analyze # checks the unit file; booting it is not needed
  util-linux=nsenter
  rsyslog=rsyslogd        # receives the audit log
  rsyslog-openssl
  nfs-ganesha nfs-ganesha-vfs # exports shared volumes
  libnfs-utils            # reads and writes them without a mount
  openssl                 # the certificate of the K3s stand-in
  debootstrap             # the images of samples/shop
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

is_installed() {
  local package="${1%%=*}" command="${1#*=}"
  if [ "$command" != "$1" ] && command -v "$command" >/dev/null; then return 0; fi
  [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" = installed ]
}

install() {
  local entry missing=()
  for entry in "$@"; do is_installed "$entry" || missing+=("${entry%%=*}"); done
  [ ${#missing[@]} = 0 ] && return 0
  command -v apt-get >/dev/null ||
    die "This machine has no apt-get. Install these by hand, then run ./dev again: ${missing[*]}"
  [ "$(id -u)" = 0 ] || die "Installing needs root. Run: sudo apt-get install --no-install-recommends ${missing[*]}"

  say "installing ${missing[*]}"
  apt_get update
  apt_get install -y --no-install-recommends "${missing[@]}"
}

# Debian's rclone is too old to serve S3, and its Compose is not the one that Gantry is compared with.
# It has no actionlint.
install_conda_tools() {
  [[ "$(rclone serve --help 2>/dev/null)" == *" s3 "* ]] || install_from_conda rclone 1.73.3 rclone "the test of backups to S3"
  command -v docker-compose-5.5.1 >/dev/null || install_from_conda docker-compose 5.5.1 docker-compose-5.5.1 "the comparison with Compose"
  command -v grpcurl >/dev/null || install_from_conda grpcurl 1.9.3 grpcurl "the test of the gRPC API"
  command -v crane >/dev/null || install_from_conda crane 0.21.6 crane "the test of the registry"
  command -v oras >/dev/null || install_from_conda oras 1.2.3 oras "the test of the registry"
  command -v mailpit >/dev/null || install_from_conda mailpit 1.30.1 mailpit "the test of notifications by mail"
  command -v minio >/dev/null || install_from_conda minio 2025.01.20 minio "the test of S3 stores" minio-server
  command -v weed >/dev/null || install_from_conda weed 4.18 weed "the test of S3 stores" seaweedfs
  [ -x /opt/kubernetes/bin/kubelet ] || install_kubernetes
  command -v actionlint >/dev/null || install_from_conda actionlint 1.7.12 actionlint "the workflow check"
}

# For the K3s stand-in. It stays out of PATH.
install_kubernetes() {
  if command -v micromamba >/dev/null; then
    say "installing Kubernetes"
    micromamba create -y -q -p /opt/kubernetes -c conda-forge kubernetes-{server,node,client}=1.34.3 >/dev/null && return 0
  fi
  say "the test of K3s is skipped: it needs Kubernetes 1.34 in /opt/kubernetes/bin, or micromamba to install it"
}

install_oidc_provider() {
  [ ! -d /opt/oidc-provider/node_modules/oidc-provider ] || return 0
  command -v npm >/dev/null || install npm
  say "installing oidc-provider"
  npm install --silent --ignore-scripts --prefix /opt/oidc-provider oidc-provider@9.16.1 ||
    say "the test of single sign-on is skipped: npm could not install oidc-provider"
}

install_etcd() {
  command -v etcd-3.5 >/dev/null && return 0
  local files
  files="$(mktemp -d)"
  unpack_etcd "$files" "$own_arch"
  if [ -x "$files/usr/bin/etcd" ]; then
    mv "$files/usr/bin/etcd" /usr/local/bin/etcd-3.5
  else
    say "the etcd tests are skipped: they need etcd 3.5 as /usr/local/bin/etcd-3.5, or a Debian mirror in apt's sources"
  fi
  rm -rf "$files"
}

# Unpacked, so that no service starts. Only Debian 11 has cAdvisor.
install_monitor_programs() {
  [ ! -x /opt/monitor-programs/usr/bin/cadvisor ] || return 0
  unpack_debian /opt/monitor-programs "$own_arch" trixie prometheus promtool prometheus-alertmanager prometheus-node-exporter victoria-metrics
  unpack_debian /opt/monitor-programs "$own_arch" bullseye cadvisor
}

# The Aspire dashboard receives traces by OTLP, and has an API to read them back.
install_trace_receiver() {
  local work platform=linux-x64
  [ ! -e /opt/aspire-dashboard ] || return 0
  [ "$own_arch" = amd64 ] || platform=linux-arm64
  say "installing the Aspire dashboard"
  work="$(mktemp -d)"
  cat >"$work/download.csproj" <<XML
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="Aspire.Dashboard.Sdk.$platform" Version="[13.6.5]" /></ItemGroup>
</Project>
XML
  dotnet restore "$work" --packages "$work/packages" -v quiet
  chmod +x "$work"/packages/aspire.dashboard.*/*/tools/Aspire.Dashboard
  mv "$work"/packages/aspire.dashboard.*/*/tools /opt/aspire-dashboard
  rm -rf "$work"
}

# unpack_etcd FOLDER amd64|arm64: Debian 12 has etcd 3.4, so this unpacks the package of Debian 13.
unpack_etcd() { unpack_debian "$1" "$2" trixie etcd-server; }

# unpack_debian FOLDER amd64|arm64 RELEASE PACKAGE...: uses package lists of its own. Does nothing without a Debian mirror.
unpack_debian() {
  local mirror work package
  mirror="$(grep -hsv '^#' /etc/apt/sources.list.d/*.sources /etc/apt/sources.list | grep -oE 'https?://[^ ]+/debian/?( |$)' | head -1 || true)"
  mirror="${GANTRY_DEBIAN_MIRROR:-$mirror}"
  [ -n "$mirror" ] || return 0
  install debian-archive-keyring
  say "downloading ${*:4}"
  work="$(mktemp -d)"
  mkdir -p "$work/lists/partial" "$work/none"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $3 main" >"$work/sources.list"
  local options=(-o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/none" -o "Dir::State::Lists=$work/lists"
    -o "APT::Architecture=$2" -o "APT::Architectures=$2"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$work" -o Acquire::Languages=none -o "APT::Sandbox::User=$(id -un)")
  apt_get "${options[@]}" update --error-on=any
  (cd "$work" && apt_get "${options[@]}" download "${@:4}")
  for package in "$work"/*.deb; do dpkg -x "$package" "$1"; done
  rm -rf "$work"
}

# install_from_conda PROGRAM VERSION COMMAND TEST [PACKAGE]
install_from_conda() {
  if ! command -v micromamba >/dev/null; then
    say "$4 is skipped: it needs $1 $2 as the command $3, or micromamba to install it"
    return 0
  fi
  say "installing $1"
  micromamba create -y -q -p "/opt/$3" -c conda-forge "${5:-$1}=$2" >/dev/null ||
    { say "$4 is skipped: micromamba could not install $1"; return 0; }
  ln -sf "/opt/$3/bin/$1" "/usr/local/bin/$3"
}

# Quiet unless it fails. Without systemd a package must not start its service (RUNLEVEL=1 says so to invoke-rc.d): ./dev
# starts the engine itself, and a registry on a fixed port is not wanted.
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
