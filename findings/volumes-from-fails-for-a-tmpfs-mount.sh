#!/usr/bin/env bash
# docker run --volumes-from with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, in a network of its own.
#
# Guess: `--tmpfs /t` and `--mount type=tmpfs,target=/t` are the same mount, and --volumes-from skips both.
# Seen:  it skips the first. With the second, the new container is not created: "no such volume". Because the status is 404,
#        `docker run` without `--pull never` reports that the image is missing.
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
trap 'docker rm -f short long >/dev/null; kill "$(cat "$folder/pid")"; while [ -e "$folder/pid" ]; do sleep 0.1; done; rm -rf "$folder"' EXIT
cd "$folder"
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
ln -s busybox tools/bin/sh
tar -C tools -c bin | docker import - base:1 >/dev/null
docker create --name short --tmpfs /t base:1 /bin/sh >/dev/null
docker create --name long --mount type=tmpfs,target=/t base:1 /bin/sh >/dev/null

docker run --rm --volumes-from short base:1 /bin/sh -c 'echo "--tmpfs: started"'
output="$(docker run --rm --pull never --volumes-from long base:1 /bin/sh -c 'echo started' 2>&1 || true)"
echo "--mount: $output"
[[ "$output" = *"no such volume"* ]]
