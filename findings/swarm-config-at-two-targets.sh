#!/usr/bin/env bash
# Swarm configs with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, in a network of its own.
#
# Guess: a service that mounts one config at two targets gets two files, each with the owner and mode given for it.
# Seen:  both targets are the same file, with the owner and mode of the last --config. Nothing warns, and
#        `docker service inspect` still shows what was asked for.
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  cd "$folder"
  chmod 755 .
  apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 \
    busybox-static=1:1.35.0-4+deb12u1+b1 >/dev/null 2>&1
  for package in *.deb; do dpkg -x "$package" tools; done
  cd - >/dev/null
  exec unshare --net --mount "$0" "$folder"
fi
folder="$1"
trap 'docker swarm leave --force >/dev/null; kill "$(cat "$folder/pid")"; while [ -e "$folder/pid" ]; do sleep 0.1; done; umount "$folder/exec/netns/default"; rm -rf "$folder"' EXIT
cd "$folder"
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
for tool in sleep stat; do ln -s busybox "tools/bin/$tool"; done
tar -C tools -c bin | docker import - localhost/base:1 >/dev/null
ip link set lo up
docker swarm init --advertise-addr 127.0.0.1 --listen-addr 127.0.0.1 >/dev/null
echo text | docker config create settings - >/dev/null
docker service create --detach --no-resolve-image --name two --network host --stop-signal SIGKILL \
  --config source=settings,target=/first,uid=1,mode=0440 --config source=settings,target=/second,uid=2,mode=0400 \
  localhost/base:1 /bin/sleep 600 >/dev/null
for _ in $(seq 120); do container="$(docker ps -q)"; [ -z "$container" ] || break; sleep 0.5; done

asked="$(docker service inspect two --format '{{range .Spec.TaskTemplate.ContainerSpec.Configs}}{{.File.UID}} {{end}}')"
seen="$(docker exec "$container" /bin/stat -c '%n %u %a' /first /second | xargs)"
echo "owners in the spec: $asked"
echo "in the container: $seen"
[ "$asked" = "1 2 " ] && [ "$seen" = "/first 2 400 /second 2 400" ]
