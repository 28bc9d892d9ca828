# Runs all areas of `./dev test-system` each night.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test-system:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    # pull-request.yml explains these settings.
    container:
      image: debian:12
      options: --privileged --cgroupns host
      volumes: [/var/cache/gantry-dev]
    env:
      DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: 1
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The corpus of other people's compose files is not in the repository. Its tests skip, which CI would count as failures.
      - run: env -u CI ./dev test-system
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results
          path: artifacts/test-results
