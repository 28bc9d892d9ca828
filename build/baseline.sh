# Sourced by ./dev: the earlier builds that some benchmarks run beside the current one, and that a test upgrades.

# Each commit, with the benchmarks and long runs whose targets refer to it.
declare -A baseline_users=(
  [89e05f815]='upgrade'
  [9fa06a8b0]='first-visit'
)

# prepare_baseline [NAME...]: builds each commit once, if one of these needs it. That takes about ten minutes for each.
prepare_baseline() {
  local commit checkout="$cache/baseline/checkout"
  export BASELINE_FOLDER="$cache/baseline"
  for commit in "${!baseline_users[@]}"; do
    [ $# = 0 ] || [[ " $* " =~ \ (${baseline_users[$commit]})\  ]] || continue
    [ ! -x "$BASELINE_FOLDER/$commit/gantry" ] || continue
    say "building $commit, to compare with it"
    rm -rf "$checkout"
    git clone --quiet --no-checkout . "$checkout"
    git -C "$checkout" checkout --quiet "$commit"
    (cd "$checkout" && publish_binary "$BASELINE_FOLDER/$commit" "$own_arch" -p:RunAnalyzers=false)
    rm -rf "$checkout"
  done
}
