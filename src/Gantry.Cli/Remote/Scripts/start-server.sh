# Starts the server unless it runs, waits until it answers, and prints the fingerprint of its CA.
# Standard input: the systemd unit. $1: for how many seconds to wait
set -eu
PATH=$PATH:/usr/local/bin
HOME=~root
export HOME
umask 077

last_words() {
  if [ -d /run/systemd/system ]; then
    journalctl -u gantry -n 8 --no-pager -o cat >&2 || true
  else
    tail -n 8 /var/log/gantry.log >&2 || true
  fi
  exit 1
}
answers() { gantry node ls --host unix:///run/gantry/gantry.sock </dev/null >/dev/null 2>&1; }
is_alive() { [ "$(cat "/proc/$(cat /run/gantry.pid 2>/dev/null)/comm" 2>/dev/null)" = gantry ]; }

if answers; then
  :
elif [ -d /run/systemd/system ]; then
  groupadd -f --system gantry
  if ! systemctl cat gantry.service >/dev/null 2>&1; then
    cat >/etc/systemd/system/gantry.service
    chmod 644 /etc/systemd/system/gantry.service
    systemctl daemon-reload
  fi
  systemctl enable gantry >&2
  systemctl start --no-block gantry
elif ! is_alive; then
  cd /
  setsid nohup gantry server </dev/null >>/var/log/gantry.log 2>&1 &
  echo $! >/run/gantry.pid
fi

left=$(($1 * 5))
until answers; do
  left=$((left - 1))
  if [ "$left" -lt 0 ]; then last_words; fi
  sleep 0.2
  if [ ! -d /run/systemd/system ] && ! kill -0 "$(cat /run/gantry.pid)" 2>/dev/null; then last_words; fi
done
gantry ca inspect --host unix:///run/gantry/gantry.sock --format '{{.Fingerprint}}' </dev/null
