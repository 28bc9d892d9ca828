#!/usr/bin/env bash
# Records docs/demo.svg, the terminal in the README, from real commands. Needs root, ./dev test and Debian's termtosvg:
#
#   build/sandbox.sh engine build/record-demo.sh artifacts/gantry/gantry
#
# The typed commands are expanded when they run.
# shellcheck disable=SC2016
set -euo pipefail

type_command() {
  printf '\e[32m$\e[0m '
  for ((index = 0; index < ${#1}; index += 4)); do printf %s "${1:index:4}"; sleep 0.06; done
  echo
  eval "$1"
  sleep 2
}

await_state() { until gantry source ls | grep -q "$(git rev-parse --short=8 HEAD) *$1"; do sleep 0.5; done; }

play() {
  type_command 'gantry deploy hello --git $REPOSITORY --interval 5s'
  type_command 'curl localhost:8080'
  type_command 'sed -i s/Hello/Howdy/ compose.yaml && git commit -qam "Say howdy" && git push -q'
  await_state current
  type_command 'curl localhost:8080'
  type_command 'sed -i s/httpd/htpd/ compose.yaml && git commit -qam "Make a typo" && git push -q'
  await_state failed
  type_command 'gantry conditions --format "{{.Type}} {{.Reason}}: {{.Message}}"'
  type_command 'curl localhost:8080'
}

# Serves an empty repository on loopback, and pushes a first commit from the current folder.
create_repository() {
  git init -q --bare -b main ../hello
  mkdir ../cgi-bin
  printf '#!/bin/sh\nGIT_PROJECT_ROOT=%s GIT_HTTP_EXPORT_ALL=1 exec git http-backend\n' "$HOME" >../cgi-bin/git
  chmod +x ../cgi-bin/git
  busybox httpd -p 127.0.0.1:8000 -h ..
  export REPOSITORY=http://127.0.0.1:8000/cgi-bin/git/hello
  cat >compose.yaml <<'YAML'
services:
  web:
    image: busybox:1.36
    init: true
    command: [sh, -c, "echo Hello >index.html; exec httpd -f"]
    ports: ["8080:80"]
    healthcheck: {test: [CMD, wget, -qO-, 127.0.0.1]}
    deploy: {replicas: 3}
YAML
  git config --global user.name Ana
  git config --global user.email ana@example.com
  git init -q -b main
  git add .
  git commit -qm "Say hello"
  git remote add origin ../hello
  git push -qu origin main
}

if [ "$1" = play ]; then
  play
  exit
fi
script="$(readlink -f "$0")" target="$PWD/docs/demo.svg"
PATH="$(dirname "$(readlink -f "$1")"):$PATH" HOME="$(mktemp -d)"
gantry server --name one --data-dir "$HOME/data" >"$HOME/server.log" 2>&1 &
until gantry health >/dev/null 2>&1; do sleep 0.5; done
mkdir "$HOME/clone"
cd "$HOME/clone"
create_repository
# The recording would end with its input.
termtosvg "$target" --command "$script play" --screen-geometry 100x18 --max-frame-duration 2000 --min-frame-duration 100 --template window_frame < <(sleep 600)
