#!/usr/bin/env bash
# Makes the README's pictures of the web UI: samples/shop under load, some deploys after a failed release. Needs root.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
./dev test-cluster --filter-class '*RequestReleaseTests'
for page in home stack; do cp "artifacts/bin/Gantry.SystemTests/release/pictures/$page-light.png" "docs/$page.png"; done
