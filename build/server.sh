# Sourced by ./dev: one server in the background with samples/hello-web on it. All of it lives in $state.

socket="$state/gantry.sock"
gantry="$state/bin/gantry"
command_link=/usr/local/bin/gantry
url="http://127.0.0.1:${HELLO_PORT:-8080}/"
api_listen="127.0.0.1:${GANTRY_DEV_API_PORT:-4000}"
telemetry_listen="127.0.0.1:${GANTRY_DEV_TELEMETRY_PORT:-4002}"

client() { "$gantry" --host "unix://$socket" "$@"; }

up() {
  prepare
  link_restic
  build_binary
  start_server
  client deploy -f samples/hello-web/compose.yaml hello-web --yes >&2
  wait_until 30 url_answers || die "hello-web is deployed but $url does not answer. Ask: ./dev run explain hello-web_web"
  link_command
  client stack ps hello-web
  echo "$url"
  client ui
}

down() {
  if [ -x "$gantry" ] && [ -d "$state/data" ]; then
    # Only a running server can remove the stack: it alone knows all that belongs to it.
    start_engine
    start_server
    local others cluster
    others="$(client stack ls -q | grep -vx hello-web | tr '\n' ' ' || true)"
    [ -z "$others" ] || die "The server runs other stacks, too. Remove them first: ./dev run stack rm $others"
    cluster="$(docker network inspect -f '{{index .Labels "dev.gantry.cluster"}}' hello-web_default 2>/dev/null || true)"
    if client stack ls -q | grep -qx hello-web; then client stack rm hello-web --yes >&2; fi
    # The worker takes network and port rules away a moment after the last container.
    [ -z "$cluster" ] || wait_until 30 is_traceless "$cluster" || die "hello-web is removed and left this behind: $(traces "$cluster")"
    stop_server
    forget_context
  fi
  stop_engine
  [ "$(readlink "$command_link")" != "$gantry" ] || rm "$command_link"
  rm -rf "$state/data" "$state/bin" "$socket" "$state/server.pid" "$state/server.log"
}

# Lists a cluster's containers, networks and port rules on this machine.
traces() {
  docker ps -aq --filter "label=dev.gantry.cluster=$1"
  docker network ls -q --filter "label=dev.gantry.cluster=$1"
  nft list tables 2>/dev/null | grep "gantry_${1:0:8}" || true
  iptables -w -S DOCKER-USER 2>/dev/null | grep "gantry_${1:0:8}" || true
}

is_traceless() { [ -z "$(traces "$1")" ]; }

# Prints the context that the server wrote at its first start.
find_context() {
  "$gantry" context ls --format json | { grep -F "[\"https://$api_listen\"]" || true; } | sed 's/^{"name":"\([^"]*\)".*/\1/'
}

forget_context() { find_context | xargs -r "$gantry" context rm >/dev/null; }

# Makes plain `gantry ps` work. An installed gantry and the user's current context are left alone.
link_command() {
  command -v gantry >/dev/null || ln -s "$gantry" "$command_link" 2>/dev/null || true
  if [ "$(readlink "$command_link")" != "$gantry" ]; then
    say "to use this server, run: $gantry --host unix://$socket ps"
  elif [[ "$("$gantry" context ls)" != *' * '* ]]; then
    find_context | tail -n 1 | xargs -r "$gantry" context use >&2
  fi
}

# Debug has its own output folders, so this and the tests' build do not undo each other. As a variable, the
# setting also reaches the build of the web UI.
build_quickly() { RunAnalyzers=false DOTNET_TieredPGO=0 dotnet build src/Gantry -c Debug "$@" >&2; }

# The running server keeps its own copy.
build_binary() {
  say "building each project, and then the web UI; the first time takes a few minutes"
  build_quickly -v minimal
  diff -rq artifacts/bin/Gantry/debug "$state/bin" >/dev/null 2>&1 && return 0
  rm -rf "$state/bin.new"
  mkdir -p "$state"
  cp -r artifacts/bin/Gantry/debug "$state/bin.new"
  # Containers keep running when the server stops, so replacing the binary is safe.
  stop_server
  rm -rf "$state/bin"
  mv "$state/bin.new" "$state/bin"
}

start_server() {
  [ -z "$(server_pid)" ] || return 0
  mkdir -p "$state"
  say "starting gantry server, log in $state/server.log"
  setsid "$gantry" server --data-dir "$state/data" --socket "$socket" --engine "$(docker_host)" \
    --api-listen "$api_listen" --telemetry-listen "$telemetry_listen" --advertise 127.0.0.1 \
    >>"$state/server.log" 2>&1 </dev/null &
  echo $! >"$state/server.pid"
  if ! wait_until 30 server_answers; then
    tail -n 20 "$state/server.log" >&2
    die "gantry server is not ready after 30 s. Its last log lines are above, all of them in $state/server.log"
  fi
}

stop_server() {
  local pid
  pid="$(server_pid)"
  [ -n "$pid" ] || return 0
  kill "$pid"
  wait_until 30 process_is_gone "$pid" || die "gantry server (process $pid) did not stop within 30 s of SIGTERM."
  rm -f "$state/server.pid"
}

# Empty unless the process is alive and ours: the number may belong to another program after a reboot.
server_pid() {
  local pid
  pid="$(cat "$state/server.pid" 2>/dev/null)" || return 0
  if [ "$(process_name "$pid")" = gantry ]; then echo "$pid"; fi
}

server_answers() {
  process_is_gone "$(cat "$state/server.pid")" && die "gantry server ended at once: $(tail -n 5 "$state/server.log")"
  [ -S "$socket" ] && timeout 2 busybox wget -q -O /dev/null "http://$telemetry_listen/ready" 2>/dev/null
}

url_answers() { timeout 5 busybox wget -q -O /dev/null "$url" 2>/dev/null; }

run() {
  [ -S "$socket" ] && export GANTRY_HOST="${GANTRY_HOST:-unix://$socket}"
  build_quickly -v quiet -clp:NoSummary
  artifacts/bin/Gantry/debug/gantry "$@"
}
