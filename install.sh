#!/bin/sh
# Installs a release of Gantry after it has checked the download against the release's SHA256SUMS.
#
#   sh install.sh URL
#
# URL is the folder with the files of one release. GANTRY_PREFIX is the target: /usr/local for root, otherwise ~/.local.
# GANTRY_PLATFORM, such as linux-arm64, chooses the build for another machine.
set -eu

fail() {
  echo "install.sh: $*" >&2
  exit 1
}
have() { command -v "$1" >/dev/null 2>&1; }

download() {
  if have curl; then
    curl -fsSL -o "$work/$1" "$url/$1"
  elif have wget; then
    wget -q -O "$work/$1" "$url/$1"
  else
    fail "This machine has neither curl nor wget. Install one of them, then retry."
  fi || fail "Cannot download $url/$1."
}

detect_platform() {
  case "$(uname -s) $(uname -m)" in
  'Linux x86_64') echo linux-amd64 ;;
  'Linux aarch64') echo linux-arm64 ;;
  'Darwin x86_64') echo osx-x64 ;;
  'Darwin arm64') echo osx-arm64 ;;
  *) fail "There is no build for $(uname -s) on $(uname -m)." ;;
  esac
}

# In a function, so that a script which was cut off in a pipe does nothing.
main() {
  [ $# = 1 ] || fail "Usage: sh install.sh URL"
  url=${1%/}
  platform=${GANTRY_PLATFORM:-$(detect_platform)}
  if [ "$(id -u)" = 0 ]; then prefix=${GANTRY_PREFIX:-/usr/local}; else prefix=${GANTRY_PREFIX:-$HOME/.local}; fi
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT

  download SHA256SUMS
  line=$(grep -E "^[0-9a-f]{64}  gantry_[^/ ]+_$platform\.tar\.gz$" "$work/SHA256SUMS") || fail "The release has no build for $platform."
  archive=${line##* }
  download "$archive"
  actual=$(if have sha256sum; then sha256sum "$work/$archive"; else shasum -a 256 "$work/$archive"; fi)
  [ "${actual%% *}" = "${line%% *}" ] || fail "The checksum of $archive is wrong. Nothing was installed."

  mkdir "$work/files"
  tar -xzf "$work/$archive" -C "$work/files"
  # A rename replaces a program even while it runs.
  for file in "$work"/files/lib/gantry/* "$work/files/bin/gantry"; do
    [ -f "$file" ] || continue
    target=$prefix/${file#"$work/files/"}
    mkdir -p "${target%/*}"
    cp -f "$file" "$target.new"
    chmod 755 "$target.new"
    mv -f "$target.new" "$target"
  done
  echo "Installed $archive as $prefix/bin/gantry."
  case ":$PATH:" in *":$prefix/bin:"*) ;; *) echo "Add $prefix/bin to PATH." ;; esac
}

main "$@"
