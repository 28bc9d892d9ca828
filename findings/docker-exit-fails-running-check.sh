#!/usr/bin/env bash
# A health check that runs while its container exits, with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root,
# in a network of its own.
#
# Guess: a check that the container's own exit cuts off has no result, so a check that always passes never fails.
# Seen:  it counts as a failure with exit code 137. With one retry, the engine sends "health_status: unhealthy" before "die",
#        and an orchestrator that acts on the first event blames the check for a crash.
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
for _ in $(seq 10); do
  since="$(date +%s.%N)"
  docker run --name db --health-cmd '/bin/busybox sleep 1' --health-interval 10ms --health-retries 1 base:1 /bin/busybox sleep 1.7
  events="$(docker events --since "$since" --until "$(date +%s.%N)" --format '{{.Action}}' | grep -E '^(health|die)' | xargs)"
  echo "events: $events; last check: $(docker inspect -f '{{range .State.Health.Log}}{{.ExitCode}} {{end}}' db)"
  [[ "$events" != *'unhealthy die' ]] || exit 0
  docker rm db >/dev/null
done
exit 1
