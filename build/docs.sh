# Sourced by ./dev: builds the documentation site with docfx.

docfx_version=2.81.0

# Fails at a broken link or anchor, and at a guide that the navigation lacks.
build_docs() {
  local source=artifacts/docs/source docfx="$cache/docfx/$docfx_version" guide
  for guide in docs/*.md docs/flows/*.md; do
    grep -q "href: ${guide#docs/}$" docs/toc.yml || die "$guide is not in the navigation. Add it to docs/toc.yml."
  done
  [ -x "$docfx/docfx" ] || dotnet tool install docfx --version $docfx_version --tool-path "$docfx" >/dev/null

  rm -rf artifacts/docs
  mkdir -p $source
  git ls-files -z --cached --others --exclude-standard -- ':!src' ':!tests' ':!.*' ':!*/.*' | xargs -0 cp --parents -t $source
  cp -r build/docs/* $source
  cp src/Gantry.Web/wwwroot/icon.svg $source
  rm -r $source/build/docs
  write_navigation $source/docs/decisions '[0-9]*.md'
  write_index $source/samples Samples '*/README.md'
  # A code host shows the README of a folder. The site needs its name.
  find $source -name '*.md' -exec sed -Ei 's#\]\(((\.\./|docs/)*(decisions|samples(/[a-z-]+)?))\)#](\1/README.md)#g' {} +

  "$docfx/docfx" build $source/docfx.json --warningsAsErrors --logLevel warning
  cp artifacts/docs/site/{README,index}.html
  say "the site is in artifacts/docs/site. To read it, run: $docfx/docfx serve artifacts/docs/site"
}

# write_index FOLDER TITLE PATTERN: lists the pages of a folder, in a page and in the navigation.
write_index() (
  cd "$1"
  local page pages
  mapfile -t pages < <(compgen -G "$3" | sort)
  printf '# %s\n\n' "$2" >README.md
  for page in "${pages[@]}"; do echo "- [$(sed -n '1s/^# //p' "$page")]($page)"; done >>README.md
  write_navigation . "$3"
)

# write_navigation FOLDER PATTERN: lists the README of a folder and its pages in the navigation.
write_navigation() (
  cd "$1"
  local pages
  mapfile -t pages < <(compgen -G "$2" | sort)
  printf -- '- href: %s\n' README.md "${pages[@]}" >toc.yml
)
