# Allows Gantry's traffic in the machine's firewall, now and after a boot. Rules that exist are skipped.
# $1: ufw, firewalld or iptables   Further arguments: ports such as 4000/tcp, or 443 for both protocols
set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

# allow_FIREWALL PORT [INTERFACE]
allow_ufw() {
  case "${2:+on}$1" in
    on*/*) ufw allow in on "$2" to any port "${1%/*}" proto "${1#*/}" comment gantry ;;
    on*) ufw allow in on "$2" to any port "$1" comment gantry ;;
    *) ufw allow "$1" comment gantry ;;
  esac
}

list_protocols() { case "$1" in */*) echo "${1#*/}" ;; *) echo tcp udp ;; esac; }

# A reload would also apply the saved rules, but it removes those of Docker.
add_to_firewalld() {
  firewall-cmd --quiet "$@"
  firewall-cmd --quiet --permanent "$@"
}

# Docker puts its bridges into a zone that accepts everything. Other zones would not forward what comes from the mesh.
allow_firewalld() {
  case "${2:-}" in
    '') for protocol in $(list_protocols "$1"); do add_to_firewalld --add-port="${1%/*}/$protocol"; done ;;
    br-+) ;;
    *) firewall-cmd --quiet --permanent --zone=trusted --query-interface="$2" || add_to_firewalld --zone=trusted --add-interface="$2" ;;
  esac
}

# The rule goes before the one that refuses everything else. The file is edited, because saving all rules would include Docker's.
allow_iptables() {
  file=/etc/iptables/rules.v4
  last='^-A INPUT -j (DROP|REJECT)'
  for protocol in $(list_protocols "$1"); do
    rule="${2:+-i $2 }-p $protocol -m $protocol --dport ${1%/*} -m comment --comment gantry -j ACCEPT"
    position=$(iptables -w -S INPUT | awk -v last="$last" '$0 ~ last { exit } { count++ } END { print count }')
    # shellcheck disable=SC2086 # Each word is an argument.
    iptables -w -C INPUT $rule 2>/dev/null || iptables -w -I INPUT "$position" $rule
    if grep -qxF -e "-A INPUT $rule" $file; then continue; fi
    cp -p $file $file.new
    awk -v last="$last" -v rule="-A INPUT $rule" '
      /^\*/ { is_due = $1 == "*filter" }
      is_due && ($0 ~ last || $1 == "COMMIT") { print rule; is_due = 0 }
      { print }' $file >$file.new
    mv -f $file.new $file
  done
}

allow=allow_$1
shift
for port in "$@"; do $allow "$port"; done
# Containers ask the node for names, at the gateway of their bridge.
$allow 53 br-+
# K3s is installed later, without SSH. Its nodes talk through the mesh, and its pods reach their node through cni0.
for port in 6443/tcp 10250/tcp 2379:2380/tcp 8472/udp; do $allow $port gantry+; done
for port in 6443/tcp 10250/tcp; do $allow $port cni0; done
