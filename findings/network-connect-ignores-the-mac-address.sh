#!/usr/bin/env bash
# POST /networks/ID/connect with docker.io 26.1.5 (Debian 13), API 1.45, run as root, in a network of its own.
#
# Guess: EndpointConfig.MacAddress gives the new interface that address, as it does when a container is created.
# Seen:  the request succeeds, and 'docker inspect' of the stopped container shows the address ("stopped: 02:00:00:00:00:07").
#        After the start, the interface has one that is derived from its IP address ("started: 02:42:c0:00:02:02").
#        So disconnecting and connecting a container, to change its IP address, loses its MAC address.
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
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
tar -C tools -c bin | docker import - base:1 >/dev/null

docker network create --subnet 192.0.2.0/24 lan >/dev/null
docker create --name app --network lan base:1 /bin/busybox cat /sys/class/net/eth0/address >/dev/null
docker network disconnect lan app
curl -fsS --noproxy '*' --unix-socket socket -H 'Content-Type: application/json' http://localhost/v1.45/networks/lan/connect \
  -d '{"Container": "app", "EndpointConfig": {"MacAddress": "02:00:00:00:00:07"}}'
seen="stopped: $(docker inspect --format '{{.NetworkSettings.Networks.lan.MacAddress}}' app)
started: $(docker start -a app)"
echo "$seen"
[ "$seen" = $'stopped: 02:00:00:00:00:07\nstarted: 02:42:c0:00:02:02' ]
