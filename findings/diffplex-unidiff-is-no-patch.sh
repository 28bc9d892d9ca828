#!/usr/bin/env bash
# DiffPlex 1.9.0: UnidiffRenderer.GenerateUnidiff for a change near the end of a text that ends with a line break.
#
# Guess: the result is a unified diff, which git applies to that text.
# Seen:  the last line break counts as the start of one more, empty line. The hunk has it as context, so `git apply` says
#        "patch does not apply". A change further from the end gives a valid patch, so most trials do not show it.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >program.cs <<'CS'
#:package DiffPlex@1.9.0
#:property PublishAot=false
var text = File.ReadAllText("list");
foreach (var line in new[] { "1", "6" })
{
    var patch = DiffPlex.Renderer.UnidiffRenderer.GenerateUnidiff(text, text.Replace(line, "new"), "a/list", "b/list");
    File.WriteAllText($"{line}.patch", patch);
}
CS
seq 6 >list
dotnet run program.cs >/dev/null
for line in 1 6; do
  if git apply --check $line.patch 2>/dev/null; then result=applies; else result="does not apply"; fi
  echo "line $line of 6: $(grep '^@@' $line.patch) $result"
done | tee seen
diff seen - <<'SEEN'
line 1 of 6: @@ -1,4 +1,4 @@ applies
line 6 of 6: @@ -3,5 +3,5 @@ does not apply
SEEN
