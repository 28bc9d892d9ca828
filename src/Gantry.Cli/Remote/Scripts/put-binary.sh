# Puts the program on standard input in its place, once it is all there and runs here.
# $1: its SHA-256   $2: its path   $3: an argument with which it only prints its version
set -eu
new=$2.new
trap 'rm -f "$new"' EXIT

mkdir -p "$(dirname "$2")"
cat >"$new"
chmod 755 "$new"
if [ "$(sha256sum "$new" | cut -d ' ' -f 1)" != "$1" ]; then
  echo "What arrived is not what was sent." >&2
  exit 1
fi
SOPS_DISABLE_VERSION_CHECK=1 "$new" "$3" </dev/null >/dev/null
mv -f "$new" "$2"
trap - EXIT
