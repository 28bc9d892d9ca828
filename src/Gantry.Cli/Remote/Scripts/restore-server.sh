# Restores the newest backup of a cluster into the data directory, unless this machine has that cluster already.
# $1: the cluster's ID   $2: the S3 URL
# Standard input, a line each: the access key's ID, secret and session token, the region, the endpoint, and the recovery key
set -eu
PATH=$PATH:/usr/local/bin
HOME=~root
umask 077
for name in AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_REGION AWS_ENDPOINT_URL_S3 key; do
  IFS= read -r "${name?}"
done
export HOME AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_REGION AWS_ENDPOINT_URL_S3

ask() { gantry "$@" --host unix:///run/gantry/gantry.sock </dev/null 2>/dev/null; }

running=$(ask cluster inspect --format '{{.Id}}' || true)
if [ "$running" = "$1" ]; then exit; fi

# A new machine may have started an empty cluster of its own.
if [ -n "$running" ]; then
  stacks=$(ask stack ls --quiet)
  if [ -n "$stacks" ]; then
    echo "It runs cluster $running, which has stacks. Nothing was changed." >&2
    exit 1
  fi
  if [ -d /run/systemd/system ]; then
    systemctl stop gantry
  else
    pid=$(cat /run/gantry.pid)
    kill "$pid"
    while [ -e "/proc/$pid/exe" ]; do sleep 1; done
  fi
fi

# shellcheck disable=SC2154 # The loop reads it.
echo "$key" | gantry server --prepare-recovery --restore "$2" --recovery-key-file /dev/stdin

# The first machine of a cluster is known by this file.
mkdir -p "$HOME/.config/gantry"
touch "$HOME/.config/gantry/config.yaml"
