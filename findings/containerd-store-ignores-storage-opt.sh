#!/usr/bin/env bash
# docker run --storage-opt size=… with docker.io 26.1.5 (Debian 13) and its containerd image store, run as root, in a network of its own.
#
# Guess: an engine that cannot limit the size of a container's files refuses the option, as the classic store does without XFS quotas.
# Seen:  with containerd's image store, the container is created without a warning, and 'docker inspect' shows the limit ("size:1m").
#        It has no effect: the container writes 8 MiB ("8388608").
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  cd "$folder"
  mkdir -p lists/partial none
  mirror="$(grep -rhsoE 'https?://[^ ]+/debian/?( |$)' /etc/apt/sources.list* | sed -n 1p)"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
  trixie=(-qq -o "Dir::Etc::SourceList=$folder/sources.list" -o "Dir::Etc::SourceParts=$folder/none" -o "Dir::State::Lists=$folder/lists"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$folder" -o APT::Sandbox::User=root)
  apt-get "${trixie[@]}" update
  apt-get "${trixie[@]}" download 'docker.io=26.1.5+dfsg1-*' 'docker-cli=26.1.5+dfsg1-*' 'containerd=1.7.24~ds1-*'
  apt-get download -qq -o APT::Sandbox::User=root runc=1.1.5+ds1-1+deb12u1 busybox-static=1:1.35.0-4+deb12u1+b1
  for package in *.deb; do dpkg -x "$package" tools; done
  cd - >/dev/null
  exec unshare --net "$0" "$folder"
fi
folder="$1"
trap 'kill "$(cat "$folder/pid")"; while [ -e "$folder/pid" ]; do sleep 0.1; done; rm -rf "$folder"' EXIT
cd "$folder"
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
echo '{"features": {"containerd-snapshotter": true}}' >daemon.json
dockerd -H "$DOCKER_HOST" --config-file daemon.json --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" \
  --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
tar -C tools -c bin | docker import - base:1 >/dev/null

seen="$(
  docker run --name app --network none --storage-opt size=1m base:1 \
    /bin/busybox sh -c '/bin/busybox head -c 8388608 /dev/zero >/file; /bin/busybox stat -c %s /file' 2>&1
  docker inspect --format '{{.HostConfig.StorageOpt}}' app
)"
echo "$seen"
[ "$seen" = $'8388608\nmap[size:1m]' ]
