#!/usr/bin/env bash
# Makes localhost/lab/minio and localhost/lab/weed for the tests of `gantry s3`, from the programs in PATH.
set -euo pipefail
root="$(mktemp -d)"
trap 'rm -rf "$root"' EXIT

for program in minio weed; do
  if ! command -v $program >/dev/null || docker image inspect localhost/lab/$program:1 >/dev/null 2>&1; then continue; fi
  mkdir -p "$root/$program"/{bin,data,tmp}
  cp -L "$(command -v $program)" "$root/$program/bin/"
  # weed needs no library, but names the loader.
  cp -L --parents /lib64/ld-linux-*.so.2 "$root/$program" 2>/dev/null || cp -L --parents /lib/ld-linux-*.so.1 "$root/$program"
  tar -C "$root/$program" -c . | docker import -c 'ENV PATH=/bin HOME=/tmp' - localhost/lab/$program:1 >/dev/null
done
