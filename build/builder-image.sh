#!/usr/bin/env bash
# builder-image.sh [MIRROR]: writes the root file system of a builder image to standard output, for `docker import`. Like the
# official Docker-in-Docker image, it has BusyBox, an engine, and the client with buildx. They come from Debian 13.
# Run it in build/sandbox.sh.
#
#   MIRROR   HOST:PORT of a registry without TLS that stands for Docker Hub
set -euo pipefail
debian="${GANTRY_DEV_CACHE:-/var/cache/gantry-dev}/debian"
root="$(mktemp -d)"
trap 'rm -rf "$root"' EXIT

mkdir -p "$root"/{bin,etc/docker,root,run,var,usr/libexec/docker/cli-plugins}
ln -s /run "$root/var/run"
mkdir -m 1777 "$root/tmp"
cp /bin/busybox "$root/bin/"
for applet in $(/bin/busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$applet"; done
printf 'root:x:0:0:root:/root:/bin/sh\n' >"$root/etc/passwd"
printf 'root:x:0:\n' >"$root/etc/group"

# add PROGRAM FOLDER
add() {
  cp -L "$1" "$root$2/"
  ldd "$1" | grep -o '/[^ ]*' | xargs cp -L --parents -t "$root"
}

for program in "$debian"/engine-trixie/usr/{sbin/dockerd,bin/containerd} "$debian/builder/usr/bin/docker" "$(command -v runc)"; do
  add "$program" /bin
done
add "$debian/builder/usr/libexec/docker/cli-plugins/docker-buildx" /usr/libexec/docker/cli-plugins

# Docker 29 has containerd's image store by default.
mirror="${1:+, \"registry-mirrors\": [\"http://$1\"], \"insecure-registries\": [\"$1\"]}"
echo "{\"features\": {\"containerd-snapshotter\": true}$mirror}" >"$root/etc/docker/daemon.json"
tar -C "$root" -c .
