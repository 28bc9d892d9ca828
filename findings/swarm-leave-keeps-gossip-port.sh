#!/usr/bin/env bash
# 'docker swarm leave' with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, on three networks of its own.
#
# Guess: an engine that has left its Swarm no longer listens on the gossip port 7946.
# Seen:  that is so if the nodes leave one after the other. If they leave together, all commands succeed, but in some of ten
#        rounds an engine keeps the port open, and only logs "timeout waiting for leave broadcast".
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  trap 'rm -rf "$folder"' EXIT
  chmod 755 "$folder"
  (
    cd "$folder"
    apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 >/dev/null 2>&1
    for package in *.deb; do dpkg -x "$package" tools; done
  )
  unshare --net --pid --fork --mount-proc "$0" "$folder"
  exit
fi
cd "$1"
export PATH="$1/tools/usr/sbin:$1/tools/usr/bin:$PATH"
mount -t tmpfs tmpfs /run
on() { docker -H "unix://$PWD/$1.sock" "${@:2}"; }
ip link add lan up type bridge
for n in 1 2 3; do
  ip netns add $n
  ip link add v$n up master lan type veth peer eth0 netns $n
  ip -n $n -batch - <<<$'link set lo up\nlink set eth0 up\n'"address add 192.0.2.$n/24 dev eth0"
  nsenter --net=/run/netns/$n dockerd -H "unix://$PWD/$n.sock" --data-root "$PWD/data$n" --exec-root "$PWD/exec$n" -p "$PWD/$n.pid" >$n.log 2>&1 &
  until on $n info >/dev/null 2>&1; do sleep 0.2; done
done
on 1 version --format 'Docker Engine {{.Server.Version}}'

# count_open_ports PARALLELISM
count_open_ports() {
  on 1 swarm init --advertise-addr 192.0.2.1 >/dev/null
  for n in 2 3; do on $n swarm join --token "$(on 1 swarm join-token -q worker)" 192.0.2.1 >/dev/null; done
  sleep 3
  seq 3 | xargs -P "$1" -I N docker -H "unix://$PWD/N.sock" swarm leave --force >/dev/null
  sleep 2
  for n in 1 2 3; do ss -N $n -Hlnt 'sport = 7946'; done | wc -l
}
in_turn="$(count_open_ports 1)"
for round in $(seq 10); do
  together="$(count_open_ports 3)"
  [ "$together" = 0 ] || break
done
echo "open after leaving in turn: $in_turn; after leaving together, in round $round: $together"
grep -h -o 'timeout waiting for leave broadcast' ./?.log | sort -u
[ "$in_turn" = 0 ] && [ "$together" != 0 ]
