#!/usr/bin/env bash
# The archive API (docker cp) with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, in a network of its own.
#
# Guess: an archive that the engine writes of a volume, given back to the engine, restores the files as they were.
# Seen:  of two extended attributes only security.capability arrives; user.origin is dropped without an error. The loss is on
#        the way out: the same engine does restore user.origin from an archive that GNU tar wrote.
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  cd "$folder"
  chmod 755 .
  apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 \
    busybox-static=1:1.35.0-4+deb12u1+b1 attr=1:2.5.1-4 >/dev/null 2>&1
  for package in *.deb; do dpkg -x "$package" tools; done
  cd - >/dev/null
  exec unshare --net "$0" "$folder"
fi
folder="$1"
trap 'docker rm -f source target >/dev/null; kill "$(cat "$folder/pid")"; while [ -e "$folder/pid" ]; do sleep 0.1; done; rm -rf "$folder"' EXIT
cd "$folder"
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
ln -s busybox tools/bin/sh
tar -C tools -c bin | docker import - base:1 >/dev/null
docker create --name source -v from:/v base:1 /bin/sh >/dev/null
docker create --name target -v to:/v base:1 /bin/sh >/dev/null
from="$folder/data/volumes/from/_data" to="$folder/data/volumes/to/_data"
echo data >"$from/file"
setfattr -n user.origin -v test "$from/file"
setfattr -n security.capability -v 0sAQAAAgAgAAAAAAAAAAAAAAAAAAA= "$from/file"
names() { getfattr --absolute-names -m '^(user|security.capability)' "$1" | sed 1d | sort | xargs; }

docker cp source:/v/file - | docker cp - target:/v
by_engine="$(names "$to/file")"
rm "$to/file"
tar --xattrs --xattrs-include='*' -C "$from" -c file | docker cp - target:/v
by_tar="$(names "$to/file")"
echo "original: $(names "$from/file")"
echo "from the engine's archive: $by_engine"
echo "from GNU tar's archive: $by_tar"
[ "$by_engine" = security.capability ] && [ "$by_tar" = "security.capability user.origin" ]
