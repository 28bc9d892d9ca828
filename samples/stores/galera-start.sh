#!/bin/bash
# Joins the running members. If there are none, only the member that stopped last may start the cluster.
set -eu
trap exit TERM
data=/var/lib/mysql members=galera-1,galera-2,galera-3 options=()

has_peer() {
  for member in ${members//,/ }; do timeout 2 bash -c "</dev/tcp/$member/4567" 2>/dev/null && return; done
}

may_bootstrap() {
  if [ -e $data/grastate.dat ]; then grep -q 'safe_to_bootstrap: 1' $data/grastate.dat; else [ "$HOSTNAME" = galera-1 ]; fi
}

# After a power cut, the members restore their last view from gvwstate.dat.
until has_peer || [ -e $data/gvwstate.dat ]; do
  if may_bootstrap; then options=(--wsrep-new-cluster); break; fi
  sleep 1
done

exec docker-entrypoint.sh mariadbd --wsrep-on --wsrep-provider=/usr/lib/galera/libgalera_smm.so --binlog-format=ROW \
  --wsrep-cluster-address="gcomm://$members" --wsrep-node-address="$(hostname -i)" "${options[@]}"
