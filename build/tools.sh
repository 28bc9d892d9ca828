# Sourced by ./dev: unpacks the programs that only tests need into $cache. They are not installed, so none of their
# services starts. Single programs are linked in $cache/bin; the others are visible only in build/sandbox.sh.

core_tools=(
  docker.io=dockerd       # runc and the client; also the engine, if fetch_engine has no mirror
  busybox-static          # the image of most tests
  wireguard-go            # the mesh, where the kernel has no WireGuard
  docker-registry         # private registries
  dnsmasq-base=dnsmasq    # the sandbox's resolver; reads the exported hosts file
  curl                    # HTTPS from other networks
  procps=ps
)

system_tools=(
  chromium                # the web UI
  libatomic1              # needed by Playwright's Node.js
  strace                  # sees what is flushed to the disk
  skopeo                  # a client of the cluster's registry
  docker-compose          # the other tool that takes stacks down
  zsh fish                # their completion scripts
  dnsutils=dig
  knot-dnsutils=kdig      # a second opinion on answers
  knot-dnssecutils=kzonecheck # reads the exported zone
  dnsperf
  pebble                  # certificates by ACME
  caddy                   # reads the exported routes
  nginx                   # with Caddy, the reference for what a proxy passes
  litmus                  # tests WebDAV through the ingress
  wrk                     # HTTP load
  iperf3                  # one stream between containers
  nghttp2-client=h2load   # HTTP load for the monitor stack
  openssh-server=sshd     # machines that are added over SSH
  openssh-client=ssh
  shellcheck              # what is run on them
  faketime                # a server that was off at night
  rsyslog=rsyslogd        # receives the audit log
  rsyslog-openssl
  nfs-ganesha nfs-ganesha-vfs # exports shared volumes
  libnfs-utils            # reads and writes them without a mount
  ufw                     # the firewall of those machines
  knot=knotd              # takes the records of the DNS challenge
  postgresql-client=psql  # reaches a database through port-forward
  haproxy                 # speaks the PROXY protocol
  openssl                 # the certificate of the K3s stand-in
)

# fetch_tools fast|core|system: each includes those before it. Only `fast`, for the tests in process, works without root.
fetch_tools() (
  mkdir -p "$cache/bin"
  # Several checkouts may share the cache.
  exec 9>"$cache/lock"
  flock 9
  fetch_fast_tools
  [ "$1" != fast ] || return 0
  unpack_missing core "${core_tools[@]}"
  fetch_engine sid
  [ "$1" != core ] || return 0
  build/sandbox.sh disk samples/shop/make-images --root-only
  mkdir -p "$cache/opt"
  unpack_missing system "${system_tools[@]}"
  fetch_engine bookworm
  fetch_engine trixie
  fetch_builder_client
  fetch_conda_tools
  fetch_lego
  fetch_oidc_provider
  fetch_monitor_programs
  fetch_trace_receiver
)

fetch_fast_tools() {
  # These show what survives the move of a volume.
  unpack_missing fast attr acl
  find "$cache/debian/fast/usr/bin" -type f -exec ln -sf -t "$cache/bin" {} +
  fetch_etcd "$own_arch"
  link_restic
  if [ -x "$cache/debian/etcd-$own_arch/usr/bin/etcd" ]; then
    ln -sf "$cache/debian/etcd-$own_arch/usr/bin/etcd" "$cache/bin/etcd-3.5"
  elif ! command -v etcd-3.5 >/dev/null; then
    say "the etcd tests are skipped: they need etcd 3.5 as the command etcd-3.5, or GANTRY_DEBIAN_MIRROR"
  fi
}

# fetch_engine bookworm|trixie|sid: Debian 12 has Docker Engine 20.10, Debian 13 has 26.1, and unstable has 28 or newer.
fetch_engine() {
  local folder="$cache/debian/engine-$1"
  [ -x "$folder/usr/sbin/dockerd" ] || unpack_debian "$folder" "$own_arch" "$1" docker.io containerd
  # With it, `docker build` uses BuildKit, as in every new installation.
  [ "$1" != sid ] || [ -d "$folder/usr/libexec/docker/cli-plugins" ] || unpack_debian "$folder" "$own_arch" sid docker-buildx
}

# For build/builder-image.sh. Debian 12 has no buildx.
fetch_builder_client() { [ -x "$cache/debian/builder/usr/bin/docker" ] || unpack_debian "$cache/debian/builder" "$own_arch" trixie docker-cli docker-buildx; }

# fetch_etcd amd64|arm64: Debian 12 has etcd 3.4, so this unpacks the package of Debian 13.
fetch_etcd() { [ -x "$cache/debian/etcd-$1/usr/bin/etcd" ] || unpack_debian "$cache/debian/etcd-$1" "$1" trixie etcd-server; }

# fetch_restic amd64|arm64: Debian 12 has restic 0.14.
fetch_restic() { [ -x "$cache/debian/restic-$1/usr/bin/restic" ] || unpack_debian "$cache/debian/restic-$1" "$1" trixie restic; }

link_restic() {
  fetch_restic "$own_arch"
  if [ -x "$cache/debian/restic-$own_arch/usr/bin/restic" ]; then
    mkdir -p "$cache/bin"
    ln -sf "$cache/debian/restic-$own_arch/usr/bin/restic" "$cache/bin/restic"
  elif ! command -v restic >/dev/null; then
    say "volumes cannot be backed up, and those tests are skipped: they need restic 0.18, or GANTRY_DEBIAN_MIRROR"
  fi
}

# Debian's rclone is too old to serve S3, and its Compose is not the one that Gantry is compared with.
# It has no actionlint.
fetch_conda_tools() {
  [[ "$(rclone serve --help 2>/dev/null)" == *" s3 "* ]] || fetch_from_conda rclone 1.73.3 rclone "the test of backups to S3"
  command -v docker-compose-5.5.1 >/dev/null || fetch_from_conda docker-compose 5.5.1 docker-compose-5.5.1 "the comparison with Compose"
  command -v grpcurl >/dev/null || fetch_from_conda grpcurl 1.9.3 grpcurl "the test of the gRPC API"
  command -v crane >/dev/null || fetch_from_conda crane 0.21.6 crane "the test of the registry"
  command -v oras >/dev/null || fetch_from_conda oras 1.2.3 oras "the test of the registry"
  command -v mailpit >/dev/null || fetch_from_conda mailpit 1.30.1 mailpit "the test of notifications by mail"
  command -v minio >/dev/null || fetch_from_conda minio 2025.01.20 minio "the test of S3 stores" minio-server
  command -v weed >/dev/null || fetch_from_conda weed 4.18 weed "the test of S3 stores" seaweedfs
  command -v sops >/dev/null || fetch_from_conda sops 3.13.1 sops "the test of encrypted files" go-sops
  command -v gitea >/dev/null || fetch_from_conda gitea 1.25.5 gitea "the test of the tutorial"
  command -v actionlint >/dev/null || fetch_from_conda actionlint 1.7.12 actionlint "the workflow check"
  command -v redis-server-8 >/dev/null || fetch_from_conda redis-server 8.8.0 redis-server-8 "the upgrade of Redis"
  # For the K3s stand-in. It stays out of PATH.
  [ -x "$cache/opt/kubernetes/bin/kubelet" ] || create_conda_environment kubernetes kubernetes-{server,node,client}=1.34.3 ||
    say "the test of K3s is skipped: it needs micromamba to download Kubernetes 1.34"
}

# Debian 13 has lego 4.9, which cannot wait instead of checking DNS.
fetch_lego() {
  [ -x "$cache/debian/lego/usr/bin/lego" ] || unpack_debian "$cache/debian/lego" "$own_arch" trixie-backports lego
  [ ! -x "$cache/debian/lego/usr/bin/lego" ] || ln -sf "$cache/debian/lego/usr/bin/lego" "$cache/bin/lego"
}

# fetch_from_conda PROGRAM VERSION COMMAND TEST [PACKAGE]
fetch_from_conda() {
  if create_conda_environment "$3" "${5:-$1}=$2"; then
    ln -sf "$cache/opt/$3/bin/$1" "$cache/bin/$3"
  else
    say "$4 is skipped: it needs $1 $2 as the command $3, or micromamba to download it"
  fi
}

# create_conda_environment NAME PACKAGE...
create_conda_environment() {
  command -v micromamba >/dev/null || return 1
  say "downloading $1"
  CONDA_PKGS_DIRS="$cache/downloads/conda/pkgs" \
    micromamba create -y -q -r "$cache/downloads/conda" -p "$cache/opt/$1" -c conda-forge "${@:2}" >/dev/null
}

fetch_oidc_provider() {
  [ ! -d "$cache/opt/oidc-provider/node_modules/oidc-provider" ] || return 0
  say "downloading oidc-provider"
  npm install --silent --ignore-scripts --cache "$cache/downloads/npm" --prefix "$cache/opt/oidc-provider" oidc-provider@9.16.1 ||
    say "the test of single sign-on is skipped: npm could not download oidc-provider"
}

# Only Debian 11 has cAdvisor.
fetch_monitor_programs() {
  local folder="$cache/opt/monitor-programs"
  [ ! -x "$folder/usr/bin/cadvisor" ] || return 0
  unpack_debian "$folder" "$own_arch" trixie prometheus promtool prometheus-alertmanager prometheus-node-exporter victoria-metrics
  unpack_debian "$folder" "$own_arch" bullseye cadvisor
}

# For the benchmark image-edit: the libraries of an application, the next version of one, and the floor.
fetch_python_libraries() {
  local folder="$cache/opt/python-libraries"
  [ ! -x "$folder/rsync/usr/bin/rsync" ] || return 0
  unpack_debian "$folder/current" "$own_arch" bookworm python3-{django,numpy,pandas,pandas-lib,sqlalchemy,sympy,pygments}
  unpack_debian "$folder/upgraded" "$own_arch" trixie python3-sqlalchemy
  unpack_debian "$folder/rsync" "$own_arch" bookworm rsync libpopt0
}

# The Aspire dashboard receives traces by OTLP, and has an API to read them back.
fetch_trace_receiver() {
  local work platform=linux-x64
  [ ! -e "$cache/opt/aspire-dashboard" ] || return 0
  [ "$own_arch" = amd64 ] || platform=linux-arm64
  say "downloading the Aspire dashboard"
  work="$(mktemp -d)"
  cat >"$work/download.csproj" <<XML
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="Aspire.Dashboard.Sdk.$platform" Version="[13.6.5]" /></ItemGroup>
</Project>
XML
  dotnet restore "$work" --packages "$work/packages" --disable-build-servers -v quiet
  chmod +x "$work"/packages/aspire.dashboard.*/*/tools/Aspire.Dashboard
  mv "$work"/packages/aspire.dashboard.*/*/tools "$cache/opt/aspire-dashboard"
  rm -rf "$work"
}

# unpack_missing NAME ENTRY...: unpacks what `apt-get install` would add to this machine into $cache/debian/NAME.
unpack_missing() {
  local root="$cache/debian/$1" missing folder package work
  shift
  # The files depend on the machine's libraries, so they are valid until a package is removed or upgraded.
  if [ "$(cat "$root/entries" 2>/dev/null)" = "$*" ] && [ -z "$(LC_ALL=C comm -23 "$root/installed" <(list_installed))" ]; then return 0; fi
  rm -rf "$root"
  mkdir -p "$root/etc"
  for folder in bin sbin lib lib64; do
    mkdir -p "$root/usr/$folder"
    ln -s "usr/$folder" "$root/$folder"
  done
  mapfile -t missing < <(list_missing "$@")
  if [ ${#missing[@]} != 0 ]; then
    say "unpacking into $root: ${missing[*]}"
    work="$cache/downloads/apt"
    rm -rf "$work/archives"
    mkdir -p "$work/lists/partial" "$work/archives/partial"
    local options=(-o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o Debug::NoLocking=true -o Acquire::Languages=none
      -o "APT::Sandbox::User=$(id -un)")
    apt_get "${options[@]}" update
    apt_get "${options[@]}" install -y --download-only --no-install-recommends "${missing[@]}"
    for package in "$work"/archives/*.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x -C "$root" --keep-directory-symlink; done
    rm -rf "$work/archives"
  fi
  list_installed >"$root/installed"
  echo "$*" >"$root/entries"
}

list_installed() { dpkg-query -W -f='${db:Status-Status} ${Package} ${Version}\n' | grep '^installed' | LC_ALL=C sort; }

# unpack_debian FOLDER amd64|arm64 RELEASE PACKAGE...: uses package lists of its own. Does nothing without a Debian mirror.
unpack_debian() {
  local mirror work package
  mirror="$(grep -hsv '^#' /etc/apt/sources.list.d/*.sources /etc/apt/sources.list | grep -oE 'https?://[^ ]+/debian/?( |$)' | head -1 || true)"
  mirror="${GANTRY_DEBIAN_MIRROR:-$mirror}"
  [ -n "$mirror" ] || return 0
  install debian-archive-keyring
  say "downloading ${*:4}"
  work="$(mktemp -d)"
  mkdir -p "$1" "$work/lists/partial" "$work/none"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $3 main" >"$work/sources.list"
  local options=(-o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/none" -o "Dir::State::Lists=$work/lists"
    -o "APT::Architecture=$2" -o "APT::Architectures=$2"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$work" -o Acquire::Languages=none -o "APT::Sandbox::User=$(id -un)")
  apt_get "${options[@]}" update --error-on=any
  (cd "$work" && apt_get "${options[@]}" download "${@:4}")
  for package in "$work"/*.deb; do dpkg -x "$package" "$1"; done
  rm -rf "$work"
}
