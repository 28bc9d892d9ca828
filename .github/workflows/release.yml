# Publishes a release for a tag such as v0.2.0. A tag such as v0.2.0-rc.1 makes a pre-release.
#
# Repository variables: IMAGE_REGISTRY (the registry's host; without it, no image is pushed) and, optionally,
# IMAGE_NAME (default: the repository's owner/name).
# Secrets: REGISTRY_USERNAME and REGISTRY_PASSWORD (default: the workflow's own user and token).
name: release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: 1
  DOTNET_SYSTEM_GLOBALIZATION_PREDEFINED_CULTURES_ONLY: 0

jobs:
  builder-image:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
      - run: build/check-builder-image.sh

  linux:
    needs: builder-image
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    # The image takes its libraries from the build system, so this is the system that the tests run on.
    container:
      image: debian:12
      options: --privileged
      # Debian's docker command may be too old for the runner's engine.
      volumes: ['/usr/bin/docker:/usr/local/bin/docker:ro']
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Build the binary, the package and the image
        run: |
          export GANTRY_VERSION="${GITHUB_REF_NAME#v}"
          ./dev publish
          docker run --rm gantry:latest --help
          mkdir dist
          mv artifacts/gantry/gantry_*.tar.gz dist
          [ "$ARCH" != amd64 ] || cp install.sh dist
          mv artifacts/gantry/*.deb "dist/gantry_${GANTRY_VERSION}_$ARCH.deb"
          mv artifacts/gantry/gantry-image.tar.gz "dist/gantry-image_${GANTRY_VERSION}_$ARCH.tar.gz"
      - uses: actions/upload-artifact@v4
        with:
          name: linux-${{ matrix.arch }}
          path: dist

  # Native compilation cannot target another operating system, so these builds include the .NET runtime.
  cli:
    strategy:
      matrix:
        runtime: [osx-arm64, osx-x64, win-x64]
    runs-on: ubuntu-24.04
    env:
      RUNTIME: ${{ matrix.runtime }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Build the command line
        run: |
          export GANTRY_VERSION="${GITHUB_REF_NAME#v}"
          dotnet publish src/Gantry -c Release -r "$RUNTIME" --self-contained -o artifacts/cli \
            -p:PublishAot=false -p:PublishSingleFile=true -p:IncludeNativeLibrariesForSelfExtract=true
          mkdir dist
          cp LICENSE artifacts/cli
          case "$RUNTIME" in
            win-*) zip -j "dist/gantry_${GANTRY_VERSION}_$RUNTIME.zip" artifacts/cli/gantry.exe LICENSE ;;
            *) tar -C artifacts/cli --transform 's|^gantry$|bin/gantry|' -czf "dist/gantry_${GANTRY_VERSION}_$RUNTIME.tar.gz" gantry LICENSE ;;
          esac
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runtime }}
          path: dist

  cli-smoke-test:
    needs: cli
    strategy:
      matrix:
        include:
          - {runtime: osx-arm64, runner: macos-latest, unpack: tar --strip-components 1 -xzf}
          - {runtime: win-x64, runner: windows-latest, unpack: unzip}
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: ${{ matrix.runtime }}
      - run: |
          ${{ matrix.unpack }} gantry_*
          echo 'services: {web: {image: nginx}}' >compose.yaml
          ./gantry validate

  image:
    if: vars.IMAGE_REGISTRY != ''
    needs: [linux, cli-smoke-test]
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: linux-*
          merge-multiple: true
      - name: Push the image for both architectures
        env:
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
          NAME: ${{ vars.IMAGE_NAME || github.repository }}
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME || github.actor }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          version="${GITHUB_REF_NAME#v}"
          image="$REGISTRY/${NAME,,}"
          docker login "$REGISTRY" --username "$REGISTRY_USERNAME" --password-stdin <<<"$REGISTRY_PASSWORD"
          for arch in amd64 arm64; do
            docker load --input "gantry-image_${version}_$arch.tar.gz"
            docker tag "gantry:$version" "$image:$version-$arch"
            docker push "$image:$version-$arch"
          done
          tags=(--tag "$image:$version")
          [[ "$version" == *-* ]] || tags+=(--tag "$image:latest")
          docker buildx imagetools create "${tags[@]}" "$image:$version-amd64" "$image:$version-arm64"

  release:
    needs: [linux, cli-smoke-test]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - name: Publish the files with their checksums
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          sha256sum gantry* install.sh >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$PRERELEASE" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." \
            gantry* install.sh SHA256SUMS
