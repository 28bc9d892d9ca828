#!/bin/bash
# Stands in for the K3s binary, which no package registry has. It accepts only the options that the K3s documentation
# lists and Gantry needs, checks tokens as described there, writes the documented files, and runs the real
# kube-apiserver, etcd, containerd and kubelet. It has no scheduler, no pod network and no embedded etcd cluster.
set -euo pipefail
bin=/opt/kubernetes/bin
case "${1:-}" in
  --version) echo "k3s version v1.34.3+k3s1 (stand-in)"; exit ;;
  kubectl) shift; exec "$bin/kubectl" --cache-dir=/dev/null "$@" ;;
  server | agent) role="$1"; shift ;;
  *) echo "unknown command ${1:-}" >&2; exit 1 ;;
esac

server='' token_file=''
for option in "$@"; do
  value="${option#*=}"
  case "$role $option" in
    *' --data-dir='*) data="$value" ;;
    *' --node-name='*) name="$value" ;;
    *' --node-ip='*) address="$value" ;;
    *' --flannel-iface='*) ip -o address show dev "$value" | grep -q inet ;;
    *' --server='*) server="$value" ;;
    *' --token-file='*) token_file="$value" ;;
    'server --agent-token-file='*) agent_password="$(<"$value")" ;;
    'server --advertise-address='*) advertise="$value" ;;
    'server --tls-san='*) san="$value" ;;
    'server --write-kubeconfig='*) kubeconfig="$value" ;;
    'server --cluster-init' | 'server --disable=traefik' | 'server --disable=servicelb') ;;
    *) echo "flag provided but not defined: $option" >&2; exit 1 ;;
  esac
done
mkdir -p "$data"/{server,agent/cni}
# Without its etcd, the API server would take over a minute to stop.
trap 'kill -KILL 0' TERM EXIT

# write_kubeconfig FILE URL CA TOKEN
write_kubeconfig() {
  cat >"$1" <<YAML
apiVersion: v1
kind: Config
current-context: default
clusters: [{name: default, cluster: {server: "$2", certificate-authority-data: $(base64 -w0 "$3")}}]
users: [{name: default, user: {token: "$4"}}]
contexts: [{name: default, context: {cluster: default, user: default}}]
YAML
}

start_control_plane() {
  cd "$data/server"
  if [ ! -e token ]; then
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out ca.pem -subj /CN=k3s \
      -addext "subjectAltName=IP:127.0.0.1,IP:$address,IP:$san" 2>/dev/null
    echo "K10$(sha256sum <ca.pem | cut -c1-64)::server:$(openssl rand -hex 16)" >token
  fi
  echo "$(cut -d: -f1 token)::node:$agent_password" >agent-token
  printf '%s,%s,%s,system:masters\n' "$(cut -d: -f4 token)" admin 1 "$agent_password" node 2 >tokens.csv
  write_kubeconfig "$kubeconfig" https://127.0.0.1:6443 ca.pem "$(cut -d: -f4 token)"
  etcd-3.5 --data-dir db --listen-client-urls http://127.0.0.1:12379 --advertise-client-urls http://127.0.0.1:12379 \
    --listen-peer-urls http://127.0.0.1:12380 --unsafe-no-fsync --log-level error &
  "$bin/kube-apiserver" --etcd-servers http://127.0.0.1:12379 --advertise-address "$advertise" --tls-cert-file ca.pem \
    --tls-private-key-file key.pem --token-auth-file tokens.csv --service-account-key-file ca.pem --cert-dir . \
    --service-account-signing-key-file key.pem --service-account-issuer https://k3s --service-cluster-ip-range 10.43.0.0/16 &
  server="https://$address:6443" token_file="$data/server/token"
}

# A full token has the hash of the server's CA, and only a server may present the server's password.
join() {
  local token
  token="$(<"$token_file")"
  until timeout 5 openssl s_client -connect "${server#https://}" </dev/null 2>/dev/null | openssl x509 >"$data/agent/ca.pem" 2>/dev/null; do sleep 0.5; done
  [ "${token%%::*}" = "K10$(sha256sum <"$data/agent/ca.pem" | cut -c1-64)" ] || { echo "token CA hash does not match" >&2; exit 1; }
  [[ "$role $token" == 'server '*::server:* || "$role $token" == 'agent '*::node:* ]] || { echo "wrong kind of token" >&2; exit 1; }
  write_kubeconfig "$data/agent/kubelet.kubeconfig" "$server" "$data/agent/ca.pem" "${token##*:}"
}

[ -n "$server" ] || start_control_plane
join
cd "$data/agent"
echo '{"cniVersion": "0.4.0", "name": "none", "plugins": [{"type": "loopback"}]}' >cni/10-none.conflist
cat >containerd.toml <<TOML
version = 2
root = "$data/agent/containerd"
state = "/run/stand-in"
grpc.address = "/run/stand-in/socket"
plugins."io.containerd.grpc.v1.cri".cni.conf_dir = "$data/agent/cni"
plugins."io.containerd.internal.v1.opt".path = "$data/agent/opt"
TOML
cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/stand-in/socket
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
makeIPTablesUtilChains: false
featureGates: {KubeletInUserNamespace: true}
YAML

# The hosts of a lab share one file system and one kernel, so the kubelet gets its own /run, /var and sysctls.
# shellcheck disable=SC2016
unshare --mount sh -ec '
  for folder in /run /var/lib /var/log; do mount -t tmpfs tmpfs $folder; done
  mount --bind -o ro /proc/sys /proc/sys
  for setting in kernel/panic kernel/panic_on_oops vm/overcommit_memory; do
    echo 0 >"/run/${setting#*/}"
    mount --bind "/run/${setting#*/}" /proc/sys/$setting
  done
  containerd --config containerd.toml --log-level error &
  until [ -S /run/stand-in/socket ]; do sleep 0.1; done
  exec "$0/kubelet" --config kubelet.yaml --kubeconfig kubelet.kubeconfig --hostname-override "$1" --node-ip "$2" --volume-plugin-dir /run/plugins
' "$bin" "$name" "$address" &
wait -n
