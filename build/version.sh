#!/bin/sh
# Prints the version of this source tree:
#   at the tag v0.3.0            0.3.0
#   after it                     0.3.1-dev
#   without tags, or outside git 0.1.0-dev
# The version has no commit hash, so a commit causes no recompilation. GANTRY_VERSION overrides it, for source archives.
set -eu
cd "$(dirname "$0")/.."

# Without the test for .git, an archive unpacked inside another repository would get that repository's tags.
find_tag() { [ -e .git ] && git describe --tags --match 'v[0-9]*.[0-9]*.[0-9]*' "$@" 2>/dev/null; }

if [ -n "${GANTRY_VERSION:-}" ]; then
  echo "$GANTRY_VERSION"
elif tag="$(find_tag --exact-match --exclude '*-*' || find_tag --exact-match)"; then
  echo "${tag#v}"
elif tag="$(find_tag --abbrev=0 --exclude '*-*')"; then
  version="${tag#v}"
  echo "${version%.*}.$((${version##*.} + 1))-dev"
else
  echo 0.1.0-dev
fi
