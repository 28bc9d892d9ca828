# Runs docker with these arguments, and copies its output to the container's log. Prints the index of the exported image.
# After a failure, its standard error has the last lines. The exit codes are those of BuilderSession.
set -u -o pipefail
index=/var/lib/docker/gantry/images/index.json

# In cgroup v1, a kill is counted only in the group of the step, which is gone by then.
count_kills() { grep -s '^oom_kill ' /sys/fs/cgroup/memory.events || grep '^oom_kill ' /proc/vmstat; }

kills="$(count_kills)"
rm -f "$index"
until [ -S /run/docker.sock ] || [ -e /run/engine-ended ]; do sleep 0.02; done

if DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=/run/gantry docker "$@" 2>&1 | tee /proc/1/fd/1 | tail -n 20 >&2; then
  [ ! -e "$index" ] || cat "$index"
  exit 0
fi

[ ! -e /run/engine-ended ] || tail -n 5 /run/engine.log | tee /proc/1/fd/1 >&2
[ ! -e /run/disk-full ] || exit 12
[ "$(count_kills)" = "$kills" ] || exit 11
[ ! -e /run/engine-ended ] || exit 13
exit 10
