# Adds rules to ufw, which skips those that it has. Arguments: ports such as 4000/tcp.
set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

for port in "$@"; do ufw allow "$port" comment gantry; done
# Containers ask the node for names, at the gateway of their bridge.
ufw allow in on br-+ to any port 53 comment gantry
