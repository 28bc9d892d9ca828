#!/usr/bin/env bash
# restic 0.18.1 (conda-forge) without a cache, after the pack files of its repository were deleted, as by a lifecycle rule of a bucket.
#
# Guess: a backup that cannot load its parent's tree fails with exit code 1. Exit code 3 is only about files of the source.
# Seen:  it exits with 3 and "at least one source file could not be read", as if a file had vanished. A caller that tolerates 3 for
#        live data misses the damage. The snapshot is saved, and refers to the lost data, so it cannot be restored.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -y -q -p "$folder/tools" -c conda-forge restic=0.18.1 >/dev/null
restic() { env -i RESTIC_PASSWORD=unused tools/bin/restic --no-cache -q -r repository "$@"; }

mkdir source
echo orders >source/file
restic init
restic backup source
find repository/data -type f -delete

status=0
restic backup source 2>errors || status=$?
echo "exit code $status: $(tail -n 1 errors)"
[ "$status" = 3 ]
grep -q 'at least one source file could not be read' errors
[ "$(ls repository/snapshots | wc -l)" = 2 ]
if restic dump latest source/file >/dev/null 2>&1; then exit 1; fi
