#!/usr/bin/env bash
# --volumes-from with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, in a network of its own.
#
# Guess: a container created with --volumes-from uses the unnamed volumes of the other container, so 'docker rm -v' of that
#        one keeps them. Swarm removes each of its tasks in that way.
# Seen:  that is true for '-v /data' ("short: kept"). For '--mount type=volume,target=/data', which is what Swarm passes,
#        the volume is deleted with its files ("long: deleted"), although the second container still lists it.
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  cd "$folder"
  chmod 755 .
  apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 \
    busybox-static=1:1.35.0-4+deb12u1+b1 >/dev/null 2>&1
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

try() {
  docker run --name "$1" "$2" base:1 /bin/busybox touch /data/file
  docker create --name "$1-user" --volumes-from "$1" base:1 /bin/busybox >/dev/null
  docker rm -v "$1" >/dev/null
  volume="$(docker inspect --format '{{(index .Mounts 0).Name}}' "$1-user")"
  if [ -e "data/volumes/$volume/_data/file" ]; then echo "$1: kept"; else echo "$1: deleted"; fi
}
seen="$(try short --volume=/data; try long --mount=type=volume,target=/data)"
echo "$seen"
[ "$seen" = $'short: kept\nlong: deleted' ]
