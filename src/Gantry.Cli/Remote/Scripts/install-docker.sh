# Installs what is missing of Docker and Gantry's other needs from the distribution's own packages, and starts the engine.
# $1: apt-get, dnf or apk   $2: worker or manager
set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

have() { command -v "$1" >/dev/null 2>&1; }

# Prints the one of three texts that is for apt-get, dnf or apk.
installer=$1
choose() { case "$installer" in apt-get) echo "$1" ;; dnf) echo "$2" ;; *) echo "$3" ;; esac; }

packages=$(
  have dockerd || choose 'docker.io apparmor ca-certificates tzdata' moby-engine docker
  have nft || echo nftables
  have wg || choose 'wireguard-tools wireguard-go' wireguard-tools wireguard-tools-wg
  if [ "$2" = manager ]; then
    have git || echo git
    have ssh || choose openssh-client openssh-clients openssh-client
    ldconfig -p 2>/dev/null | grep -q libsqlite3.so.0 || choose libsqlite3-0 sqlite-libs sqlite-libs
  fi
)

# A new machine updates itself. apt's own timeout covers only the lock of dpkg, not those of its lists and downloads.
pauses_left=120
run_unlocked() {
  until output=$(LC_ALL=C "$@" 2>&1); do
    case "$output" in
      *'Could not get lock'* | *'Unable to lock database'*) pauses_left=$((pauses_left - 1)) ;;
      *) echo "$output" >&2 && return 1 ;;
    esac
    if [ "$pauses_left" -lt 0 ]; then
      echo "$output" >&2
      exit 1
    fi
    sleep 5
  done
}

export DEBIAN_FRONTEND=noninteractive
install=$(choose 'apt-get -q -y install --no-install-recommends' 'dnf -q -y install' 'apk add --quiet')
if [ -n "$packages" ]; then
  # One broken source fails the update, although the others may have all packages.
  [ "$installer" != apt-get ] || run_unlocked apt-get -q update || true
  # shellcheck disable=SC2086 # Each word is an argument.
  run_unlocked $install $packages
  # Since Debian 13, the client is a package of its own.
  # shellcheck disable=SC2086
  have docker || run_unlocked $install docker-cli
fi

if ! docker version >/dev/null 2>&1; then
  if [ -d /run/systemd/system ]; then
    systemctl enable --now docker >&2
  elif have rc-service; then
    rc-update add docker default >&2
    rc-service docker start >&2
  else
    service docker start >&2
  fi
fi

left=60
until docker version --format '{{.Server.Version}}' 2>/dev/null; do
  left=$((left - 1))
  if [ "$left" -le 0 ]; then
    docker version >&2
    exit 1
  fi
  sleep 1
done
