#!/usr/bin/env bash
# docker pause with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, in a network of its own.
#
# Guess: a healthy container that is paused for a moment is healthy afterwards, since no check has failed.
# Seen:  the pause makes it "unhealthy", with a failing streak of 0 and without a health_status event. It stays so after the
#        unpause, until its next check a whole interval later.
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
trap 'docker rm -f db >/dev/null; kill "$(cat "$folder/pid")"; while [ -e "$folder/pid" ]; do sleep 0.1; done; rm -rf "$folder"' EXIT
cd "$folder"
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
ln -s busybox tools/bin/sh
tar -C tools -c bin | docker import - base:1 >/dev/null
docker run -d --name db --health-cmd 'exit 0' --health-interval 15s base:1 /bin/busybox sleep 600 >/dev/null
health() { docker inspect -f '{{.State.Health.Status}}, failing streak {{.State.Health.FailingStreak}}' db; }
until [[ "$(health)" = healthy* ]]; do sleep 0.2; done

since="$(date +%s.%N)"
docker pause db >/dev/null
docker unpause db >/dev/null
sleep 3
echo "3 s after the unpause: $(health)"
echo "events: $(docker events --since "$since" --until "$(date +%s.%N)" --format '{{.Action}}' | xargs)"
[ "$(health)" = "unhealthy, failing streak 0" ]
