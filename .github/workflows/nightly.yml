# Runs all areas of `./dev test-system`, the summary of the benchmarks and an upgrade from the last release each night,
# and what needs Engine 29 or Ubuntu.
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
    strategy:
      fail-fast: false
      matrix:
        engine: [debian, '29.2.1']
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
      - if: matrix.engine == 'debian'
        run: env -u CI ./dev test-system
      # Debian has no Engine 29. ./dev keeps an engine that it finds in its cache.
      - if: matrix.engine != 'debian'
        run: |
          engine=/var/cache/gantry-dev/debian/engine-sid/usr
          mkdir -p $engine/bin $engine/sbin
          curl -fsSL https://download.docker.com/linux/static/stable/x86_64/docker-${{ matrix.engine }}.tgz |
            tar -xz -C $engine/bin --strip-components 1
          mv $engine/bin/dockerd $engine/sbin
          ./dev test
          ./dev test-system smoke
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results-${{ matrix.engine }}
          path: artifacts/test-results

  benchmarks:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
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
      # A missed target exits with 1, and is no failure. The chart is written last, so only a complete run changes it.
      - run: |
          touch /tmp/started
          ./dev bench summary || true
          [ benchmarks/summary.svg -nt /tmp/started ]
          cat benchmarks/RESULTS.md >>"$GITHUB_STEP_SUMMARY"

  upgrade:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --cgroupns host
      volumes: [/var/cache/gantry-dev]
    env:
      DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: 1
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git
      # The last release is built from the history.
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The checkout belongs to the runner's user, and git in the container runs as root.
      - run: git config --global --add safe.directory '*'
      - run: ./dev test-long upgrade

  builder-image:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
      - run: build/check-builder-image.sh

  # Ubuntu lets wg open only files in /etc/wireguard. MeshInterface gives it the configuration through a pipe.
  wireguard-under-apparmor:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - run: sudo apt-get update && sudo apt-get install -y apparmor wireguard-tools
      - name: The runner must have the profile, which came with Ubuntu 25.04
        run: sudo apparmor_parser --replace /etc/apparmor.d/wg
      - run: |
          sudo ip link add mesh type wireguard
          printf '[Interface]\nPrivateKey = %s\nListenPort = 51820\n' "$(wg genkey)" | sudo wg syncconf mesh /dev/stdin
          test "$(sudo wg show mesh listen-port)" = 51820
