#!/usr/bin/env bash
# Follows docs/api.md: builds a client with each of its three tools, and deploys a stack with it.
# Run by `./dev test-long clients`.
#
#   api-clients.sh build FOLDER   needs NuGet and npm
#   api-clients.sh run FOLDER     needs an engine with the image busybox:1.36
set -euo pipefail
repo="$(dirname "$(readlink -f "$0")")/.."
compose='services: {web: {image: "busybox:1.36", init: true, command: sleep 1d}}'

# write_project FOLDER PACKAGE VERSION
write_project() {
  mkdir -p "$1"
  cat >"$1/$1.csproj" <<XML
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
  </PropertyGroup>
  <ItemGroup><PackageReference Include="$2" Version="$3" /></ItemGroup>
</Project>
XML
}

build_packed() {
  for project in Model Client; do dotnet pack "$repo/src/Gantry.$project" -c Release -v quiet -o feed; done
  write_project packed Gantry.Client '*'
  cat >packed/Program.cs <<'CS'
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Stacks;

using var http = new HttpClient { BaseAddress = new Uri(args[0]) };
http.DefaultRequestHeaders.Authorization = new("Bearer", args[1]);
var client = new GantryClient(http, TimeProvider.System);
var bundle = new Bundle([new("compose.yaml", args[2])], [], new Dictionary<string, string>(), []);
await client.CallAsync(StackApi.Deploy.Bind("packed", new(bundle)));
Console.WriteLine((await client.CallAsync(StackApi.Get.Bind("packed"))).Name);
CS
  # NuGet's shared cache would keep the packages of an earlier run, which have the same version.
  dotnet build packed -v quiet -o packed/out --packages packages -p:RestoreAdditionalProjectSources="$PWD/feed"
}

build_kiota() {
  dotnet tool install Microsoft.OpenApi.Kiota --version 1.38.0 --tool-path tools >/dev/null
  write_project kiota Microsoft.Kiota.Bundle 2.1.2
  KIOTA_OFFLINE_ENABLED=true tools/kiota generate --language CSharp --openapi "$repo/docs/openapi.json" --output kiota/Client >/dev/null
  cat >kiota/Program.cs <<'CS'
using ApiSdk;
using Microsoft.Kiota.Abstractions.Authentication;
using Microsoft.Kiota.Bundle;

using var http = new HttpClient();
http.DefaultRequestHeaders.Authorization = new("Bearer", args[1]);
var client = new ApiClient(new DefaultRequestAdapter(new AnonymousAuthenticationProvider(), httpClient: http) { BaseUrl = args[0] });
await client.V1.Stacks["kiota"].PutAsync(new()
{
    Bundle = new() { ComposeFiles = [new() { Path = "compose.yaml", Content = args[2] }], Files = [], Variables = new(), Profiles = [] },
});
Console.WriteLine((await client.V1.Stacks["kiota"].GetAsync())!.Name);
CS
  dotnet build kiota -v quiet -o kiota/out
}

build_typescript() (
  mkdir typescript
  cd typescript
  echo '{"type": "module"}' >package.json
  npm install --silent openapi-typescript@7.13.0 openapi-fetch@0.17.0 typescript@5 @types/node@20
  npx openapi-typescript "$repo/docs/openapi.json" --default-non-nullable=false --output api.d.ts >/dev/null
  cat >main.ts <<'TS'
import createClient from 'openapi-fetch';
import type { paths } from './api.js';

const [baseUrl, token, content] = process.argv.slice(2);
const client = createClient<paths, 'application/json'>({ baseUrl, headers: { Authorization: `Bearer ${token}` } });
const params = { path: { name: 'typescript' } };
const bundle = { composeFiles: [{ path: 'compose.yaml', content }], files: [], variables: {}, profiles: [] };
await client.PUT('/v1/stacks/{name}', { params, body: { bundle } });
console.log((await client.GET('/v1/stacks/{name}', { params })).data?.name);
TS
  npx tsc --strict --module nodenext --target es2022 main.ts
)

gantry() { "$repo/artifacts/bin/Gantry/release/gantry" "$@"; }

# wait_for COMMAND...
wait_for() {
  for _ in $(seq 120); do "$@" >/dev/null 2>&1 && return 0 || sleep 0.5; done
  echo "api-clients: timed out waiting for: $*" >&2
  return 1
}

is_running() { [ -n "$(docker ps -q --filter "label=com.docker.stack.namespace=$1")" ]; }

# check NAME COMMAND...: the client deploys the stack NAME, reads it back, and prints its name.
check() {
  diff <(echo "$1") <("${@:2}" https://127.0.0.1:4000 "$token" "$compose")
  wait_for is_running "$1"
  echo "passed: $1"
}

case "$1" in
  build)
    mkdir -p "$2"
    cd "$2"
    build_packed
    build_kiota
    build_typescript
    ;;
  run)
    cd "$2"
    export GANTRY_CONFIG=/tmp/config.yaml SSL_CERT_FILE=/tmp/data/keys/ca.pem NODE_EXTRA_CA_CERTS=/tmp/data/keys/ca.pem
    gantry server --data-dir /tmp/data --advertise 127.0.0.1 >server.log 2>&1 &
    wait_for gantry health
    gantry user create ci --role deployer --no-password >/dev/null
    token="$(gantry token create clients --user ci)"
    check packed dotnet packed/out/packed.dll
    check kiota dotnet kiota/out/kiota.dll
    check typescript node typescript/main.js
    ;;
esac
