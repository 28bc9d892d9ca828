#!/usr/bin/env bash
# Makes the pictures of the web UI in the README and the manual, with the tests that show these pages. Needs root.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
./dev test-cluster --filter-class '*RequestReleaseTests' '*.PageTests'
pictures=artifacts/bin/Gantry.SystemTests/release/pictures
for pair in home:home-light stack:stack-light editor:mistake rollback:rolled-back-light logs:busy-services-shop_web-tab-logs-light map:busy-map-light; do
  cp "$pictures/${pair#*:}.png" "docs/${pair%:*}.png"
done
