# Runs `./dev docs` and `./dev test` for each pull request. nightly.yml runs the system tests.
name: pull request

on: pull_request

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The tests take Chromium and etcd from Debian's packages.
    container:
      image: debian:12
      # The tests start engines, which create cgroups.
      options: --privileged --cgroupns host
      # The sandbox cannot keep its changes on the container's own overlay.
      volumes: [/var/cache/gantry-dev]
    env:
      DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: 1
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ./dev docs
      - run: ./dev test
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results
          path: artifacts/test-results
