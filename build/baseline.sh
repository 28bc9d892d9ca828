# Sourced by ./dev: the released build, which a test upgrades.

released=89e05f815

# Builds it once. That takes about ten minutes.
prepare_baseline() {
  local checkout="$cache/baseline/checkout"
  export BASELINE_FOLDER="$cache/baseline"
  [ ! -x "$BASELINE_FOLDER/$released/gantry" ] || return 0
  say "building $released, to upgrade from it"
  rm -rf "$checkout"
  git clone --quiet --no-checkout . "$checkout"
  git -C "$checkout" checkout --quiet "$released"
  (cd "$checkout" && publish_binary "$BASELINE_FOLDER/$released" "$own_arch" -p:RunAnalyzers=false)
  rm -rf "$checkout"
}
