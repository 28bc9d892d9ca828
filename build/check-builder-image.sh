#!/usr/bin/env bash
# Fails if Docker has published a newer image than the default builder. A flaw in its BuildKit is root on a node, and users
# get the fixes only with a release of Gantry.
# $1: the URL of the list of versions of the official image
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

source=src/Gantry.Model/Sources/ClusterBuild.cs
versions="${1:-https://raw.githubusercontent.com/docker-library/docker/master/versions.json}"

pinned="$(sed -n 's/.*DefaultBuilderImage = "docker:\(.*\)-dind";/\1/p' "$source")"
newest="$(curl -fsSL "$versions" | jq -er 'to_entries[] | select(.key | endswith("-rc") | not) | .value.version // empty' | sort -V | tail -n 1)"
if [ "$pinned" != "$newest" ]; then
  echo "The default builder is docker:$pinned-dind, but the newest is docker:$newest-dind. Change it in $source and docs/git.md." >&2
  exit 1
fi
