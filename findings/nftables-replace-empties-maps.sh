#!/usr/bin/env bash
# Replacing an nftables table in one transaction, with libnftables 1.0.6 (Debian 12) on Linux 7.3. Run as root, with two cores or more;
# network namespaces only. About three minutes.
#
# Guess: a transaction is atomic for packets too: each one meets the old table or the new one, and when both are equal nobody notices.
# Seen:  a packet that is inside the old rules at the commit finds their maps empty, anonymous ones and verdict maps alike. It is not
#        translated, and its connection is refused: 4 in 90 s of replacing and connecting without a pause. `flush table` instead of
#        `delete table` does the same. Plain sets keep their elements, and with a rule without a map behind each map, none is refused.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -qq libnftables1=1.0.6-2+deb12u2 libnftnl11 2>/dev/null
for package in ./*.deb; do dpkg-deb -x "$package" .; done
LD_LIBRARY_PATH="$(dirname "$(find "$folder" -name libnftables.so.1)")"
export LD_LIBRARY_PATH

cat >refused.py <<'PY'
import ctypes, os, select, socket, struct, sys, time
nft = ctypes.CDLL("libnftables.so.1")
nft.nft_ctx_new.restype = ctypes.c_void_p
script = f"""
add table ip t
delete table ip t
table ip t {{
  set served {{ type ipv4_addr; elements = {{ 10.0.0.1 }}; }}
  chain service {{ dnat to numgen inc mod 2 map {{ 0 : 10.0.0.2, 1 : 10.0.0.3 }}; }}
  chain choose {{ ip daddr vmap {{ 10.0.0.1 : jump service }}; {sys.argv[1]}
  }}
  chain output {{ type nat hook output priority -110; ip daddr @served jump choose; }}
}}
""".encode()

def replace():
    context = ctypes.c_void_p(nft.nft_ctx_new(0))
    assert nft.nft_run_cmd_from_buffer(context, script) == 0
    nft.nft_ctx_free(context)

replace()
end = time.monotonic() + 90
if os.fork() == 0:
    while time.monotonic() < end:
        replace()
    os._exit(0)
servers = [socket.create_server((address, 80)) for address in ("10.0.0.2", "10.0.0.3")]
refused = 0
while time.monotonic() < end:
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if client.connect_ex(("10.0.0.1", 80)):
            refused += 1
        else:
            select.select(servers, [], [])[0][0].accept()[0].close()
os.wait()
print(refused)
PY

refused() { unshare --net sh -ec 'ip link set lo up; ip address add 10.0.0.1/24 dev lo; exec python3 refused.py "$0"' "$1"; }
only_maps="$(refused "")"
with_rule="$(refused "dnat to 10.0.0.2")"
echo "refused with maps alone: $only_maps; with a rule behind them: $with_rule"
[ "$only_maps" -gt 0 ] && [ "$with_rule" = 0 ]
