#!/usr/bin/env bash
# The REST backend of restic 0.18.1 (conda-forge), with a URL that has no user, and no RESTIC_REST_USERNAME.
#
# Guess: a client without credentials sends no Authorization header, so the server can go by its certificate or socket.
# Seen:  every request has `Authorization: Basic Og==`, an empty user with an empty password. A server that lets the header
#        take precedence answers 401, and restic has no option to leave it out.
set -euo pipefail
folder="$(mktemp -d)"
trap 'kill "${server:-}" 2>/dev/null || true; rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -y -q -p "$folder/tools" -c conda-forge restic=0.18.1 >/dev/null

python3 - <<'PYTHON' &
import http.server, socketserver

class Handler(http.server.BaseHTTPRequestHandler):
    def do_HEAD(self):
        print(self.headers["Authorization"], file=open("header", "w"))
        self.send_error(404)

    def log_message(self, *_):
        pass

socketserver.UnixStreamServer("socket", Handler).serve_forever()
PYTHON
server=$!
until [ -S socket ]; do kill -0 "$server"; sleep 0.1; done
env -i RESTIC_PASSWORD=unused tools/bin/restic --no-cache -r "rest:http+unix://$folder/socket:/" snapshots 2>/dev/null || true
echo "Authorization: $(cat header)"
grep -qx 'Basic Og==' header
