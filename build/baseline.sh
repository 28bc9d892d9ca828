# Sourced by ./dev: the earlier build that some benchmarks run beside the current one, and that a test upgrades.

baseline_commit=1dc70cc6
baseline_users='summary|ingress|backup|log-search|log-update|fifty-nodes|upgrade'

# prepare_baseline [NAME...]: builds it once, if one of these benchmarks or long runs needs it. That takes about ten minutes.
prepare_baseline() {
  [ $# = 0 ] || [[ " $* " =~ \ ($baseline_users)\  ]] || return 0
  export BASELINE_BINARY="$cache/baseline/$baseline_commit/gantry"
  [ ! -x "$BASELINE_BINARY" ] || return 0
  say "building $baseline_commit, to compare with it"
  local checkout="$cache/baseline/checkout"
  rm -rf "$checkout"
  git clone --quiet --no-checkout . "$checkout"
  git -C "$checkout" checkout --quiet "$baseline_commit"
  (cd "$checkout" && publish_binary "$(dirname "$BASELINE_BINARY")" "$own_arch" -p:BuildWebUi=false -p:RunAnalyzers=false)
  rm -rf "$checkout"
}
