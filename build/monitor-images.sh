#!/usr/bin/env bash
# monitor-images.sh FOLDER: makes the images of packaging/monitor for the tests, under localhost/lab/, from the Debian
# packages that are unpacked in FOLDER. Grafana, Loki and Alloy are in no package: their images only sleep.
set -euo pipefail
programs="$1/usr"
compose="$(dirname "$0")/../packaging/monitor/compose.yaml"
[ -x "$programs/bin/cadvisor" ] || exit 0
root="$(mktemp -d)"
trap 'rm -rf "$root"' EXIT

# make_image NAME USER ENTRYPOINT DATA_FOLDER PROGRAM...
make_image() {
  local image program
  image="localhost/lab/$(grep -oP "image: (\S+\.\w+/)?\K\S+/$1:\S+" "$compose")"
  if docker image inspect "$image" >/dev/null 2>&1; then return; fi
  rm -rf "${root:?}"/*
  mkdir -p "$root"/{bin,etc,tmp,usr/share} "$root$4"
  printf 'root:x:0:0::/:\nnobody:x:65534:65534::/:\n' >"$root/etc/passwd"
  chown 65534 "$root$4"
  [ "$1" != alertmanager ] || cp -r "$programs/share/prometheus" "$root/usr/share/"
  for program in "${@:5}"; do
    cp "$program" "$root/bin/"
    { ldd "$program" 2>/dev/null || true; } | { grep -oE '/\S+\.so\S*' || true; } | xargs -r cp -L --parents -t "$root"
  done
  chmod 755 "$root"
  tar -C "$root" -c . | docker import -c "USER $2" -c "ENTRYPOINT $3" -c 'ENV PATH=/bin' - "$image" >/dev/null
}

make_image prometheus nobody '["prometheus"]' /prometheus "$programs"/bin/{prometheus,promtool}
make_image alertmanager nobody '["prometheus-alertmanager"]' /alertmanager "$programs/bin/prometheus-alertmanager"
make_image node-exporter nobody '["prometheus-node-exporter"]' /host "$programs/bin/prometheus-node-exporter"
make_image cadvisor root '["cadvisor", "-logtostderr"]' /rootfs "$programs/bin/cadvisor"
for name in grafana loki alloy; do
  make_image "$name" root '["busybox", "sh", "-c", "trap exit TERM; busybox sleep 1d & wait"]' /data "$(command -v busybox)"
done
