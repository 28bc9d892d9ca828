#!/usr/bin/env bash
# Makes the README's picture of the web UI: samples/shop under load, some deploys after a failed release. Needs root.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
./dev test-cluster --filter-class '*RequestReleaseTests'
cp artifacts/bin/Gantry.SystemTests/release/pictures/requests-light.png docs/overview.png
