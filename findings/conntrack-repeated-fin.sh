#!/usr/bin/env bash
# A half-closed TCP connection under connection tracking, with libnftables 1.0.6 (Debian 12) on Linux 7.3. Run as root; in a network
# namespace only.
#
# Guess: after the client's FIN, the entry stays in CLOSE_WAIT until the server closes too, so nf_conntrack_tcp_timeout_close_wait
#        decides how long a translated connection can wait for its answer. One lost packet changes nothing.
# Seen:  if the server's ACK is lost once, the client repeats its FIN, and the kernel takes that for the server's FIN. The entry goes to
#        TIME_WAIT, with its timeout of 120 s, while the server's socket is still open.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -qq libnftables1=1.0.6-2+deb12u2 libnftnl11 2>/dev/null
for package in ./*.deb; do dpkg-deb -x "$package" .; done
LD_LIBRARY_PATH="$(dirname "$(find "$folder" -name libnftables.so.1)")"
export LD_LIBRARY_PATH

cat >state.py <<'PY'
import ctypes, socket, sys, time
nft = ctypes.CDLL("libnftables.so.1")
nft.nft_ctx_new.restype = ctypes.c_void_p

def run(script):
    assert nft.nft_run_cmd_from_buffer(ctypes.c_void_p(nft.nft_ctx_new(0)), script.encode()) == 0

run("table ip t { chain track { type filter hook output priority 0; ct state new accept; }; chain lose { type filter hook input priority 0; }; }")
server = socket.create_server(("127.0.0.1", 7001))
client = socket.create_connection(("127.0.0.1", 7001))
accepted = server.accept()
if sys.argv[1] == "lose":
    run("add rule ip t lose tcp sport 7001 numgen inc mod 1000 0 drop")
client.shutdown(socket.SHUT_WR)
time.sleep(2)
print(open("/proc/net/nf_conntrack").read().split()[5])
PY

state() { unshare --net sh -ec 'ip link set lo up; exec python3 state.py "$0"' "$1"; }
kept="$(state keep)"
lost="$(state lose)"
echo "without a loss: $kept; after one lost ACK: $lost"
[ "$kept" = CLOSE_WAIT ] && [ "$lost" = TIME_WAIT ]
