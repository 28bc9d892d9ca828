# What kind of machine this is: one key=value a line. Changes nothing.
set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

have() { command -v "$1" >/dev/null 2>&1; }

root=no
if [ "$(id -u)" = 0 ]; then
  root=yes
elif have sudo && sudo -n true 2>/dev/null; then
  root=sudo
fi
as_root() { if [ "$root" = sudo ]; then sudo -n "$@"; else "$@"; fi; }

installer=
for tool in apt-get dnf apk; do
  if have "$tool"; then
    installer=$tool
    break
  fi
done

echo "os=$(uname -s)"
echo "arch=$(uname -m)"
echo "system=$(sed -n 's/^PRETTY_NAME=//p' /etc/os-release 2>/dev/null | tr -d '"')"
echo "root=$root"
echo "installer=$installer"
if [ -d /run/systemd/system ]; then echo systemd=yes; fi
if have nft && have wg; then echo tools=yes; fi
if have git && have ssh && ldconfig -p 2>/dev/null | grep -q libsqlite3.so.0; then echo manager_tools=yes; fi
if [ -e /snap/bin/docker ] || [ -e /var/lib/snapd/snap/bin/docker ]; then echo snap=yes; fi
if have ufw && as_root env LC_ALL=C ufw status 2>/dev/null | grep -qx 'Status: active'; then
  echo firewall=ufw
elif have firewall-cmd && as_root firewall-cmd --state >/dev/null 2>&1; then
  echo firewall=firewalld
elif [ -e /etc/iptables/rules.v4 ] && as_root iptables -w -S INPUT 2>/dev/null | grep -Eq '^-(P INPUT|A INPUT -j) (DROP|REJECT)'; then
  echo firewall=iptables
fi
# Behind NAT, this is the machine's own address, and not the one that the client has dialled.
echo "address=$(echo "${SSH_CONNECTION:-}" | cut -d ' ' -f 3)"
echo "engine=$(as_root docker version --format '{{.Server.Version}}' 2>/dev/null || true)"
if have sha256sum && [ -f /usr/local/bin/gantry ]; then
  echo "gantry=$(sha256sum /usr/local/bin/gantry | cut -d ' ' -f 1)"
fi
echo "programs=$(find /usr/lib/gantry /usr/local/lib/gantry -type f -exec basename {} \; 2>/dev/null | tr '\n' ' ')"
as_root sed -En "s/^([a-z-]+-(listen|port)): *[\"']?([^\"' #]*).*/setting.\\1=\\3/p" /etc/gantry/gantry.yaml 2>/dev/null || true
if as_root test -e /var/lib/gantry/state.db || as_root test -e /var/lib/gantry/etcd.json; then echo server=yes; fi
if as_root test -e ~root/.config/gantry/config.yaml; then echo context=yes; fi
if as_root test -e /var/lib/gantry/node.json; then
  echo "node=$(as_root cat /var/lib/gantry/node.json | sed -n 's/.*"nodeId":"\([a-z0-9]*\)".*/\1/p')"
fi
