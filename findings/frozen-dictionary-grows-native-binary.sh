#!/usr/bin/env bash
# System.Collections.Frozen under native AOT of .NET 10 (SDK 10.0.401), linux-x64.
#
# Guess: a FrozenDictionary in place of a Dictionary costs a native binary its own code once, some 100 kB.
# Seen:  it costs again for each key type that is an enum, because the factory chooses among its many implementations at run time
#        and all are compiled for each: with 40 enums 2,735,624 bytes instead of 1,576,368.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"

size() {
  {
    echo 'using System.Collections.Frozen;'
    for i in $(seq 40); do echo "Show<E$i>();"; done
    echo "static void Show<T>() where T : struct, Enum => Console.WriteLine(Enum.GetValues<T>().$1(v => v, v => v.ToString()).Count);"
    for i in $(seq 40); do echo "enum E$i { A, B }"; done
  } >"$1.cs"
  dotnet publish "$1.cs" -o "$1" -v quiet >build.log 2>&1 || { cat build.log >&2; exit 1; }
  stat -c %s "$1/$1"
}

plain="$(size ToDictionary)"
frozen="$(size ToFrozenDictionary)"
echo "Dictionary: $plain bytes, FrozenDictionary: $frozen bytes"
[ $((frozen - plain)) -gt 500000 ]
