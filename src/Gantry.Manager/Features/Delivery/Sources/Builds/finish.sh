# Trims the cache, and ends the builder.
# $1: TERM after a success, USR1 after a failure   $2: the digests of the exported blobs, which the next export need not copy
export DOCKER_HOST=unix:///run/docker.sock

for blob in /var/lib/docker/gantry/images/blobs/sha256/*; do
  case "$2" in *"${blob##*/}"*) ;; *) rm -f "$blob" ;; esac
done
rm -rf /var/lib/docker/gantry/images/ingest
docker image prune --all --force
docker builder prune --all --force --keep-storage 10gb
kill -s "$1" 1
