#!/usr/bin/env bash
# Docker.DotNet.Enhanced 4.4.1 with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root. The engine has a network of its own.
#
# Guess (written down after reading its source): a client that is set to API 1.41 behaves like the docker command of that version.
# Seen:  its models lack the fields that later versions dropped, and no error says so. It creates a second network of the same
#        name (no CheckDuplicate), and its disk usage has no volumes (no Volumes).
set -euo pipefail
folder="$(mktemp -d)"
trap 'if [ -n "${engine:-}" ]; then kill "$engine" && wait "$engine" || true; fi; rm -rf "$folder"' EXIT
cd "$folder"
chmod 755 .
apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 >/dev/null 2>&1
for package in *.deb; do dpkg -x "$package" tools; done
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
unshare --net --mount dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" \
  --bridge none --iptables=false >log 2>&1 &
engine=$!
until docker info >/dev/null 2>&1; do kill -0 "$engine"; sleep 1; done
mkdir app
cat >app/program.cs <<'CS'
#:package Docker.DotNet.Enhanced@4.4.1
#:property PublishAot=false
#:property RunAnalyzers=false
using Docker.DotNet;

using var client = new DockerClientBuilder().WithEndpoint(new Uri(args[0])).WithApiVersion(new Version(1, 41)).Build();
await client.Networks.CreateNetworkAsync(new() { Name = "twice" });
var networks = await client.Networks.ListNetworksAsync(new());
var usage = await client.System.GetDataUsageInfoAsync(new() { Verbose = true });
Console.WriteLine($"library: networks {networks.Count(n => n.Name == "twice")}, volumes {usage.VolumeUsage?.Items?.Count ?? 0}");
CS
docker volume create one >/dev/null
docker network create twice >/dev/null
docker network create twice >/dev/null 2>&1 || true
echo "docker: networks $(docker network ls -qf name=twice | wc -l), volumes $(docker system df -v --format '{{len .Volumes}}')" | tee seen
dotnet run --disable-build-servers app/program.cs -- "$DOCKER_HOST" | grep '^library' | tee -a seen
diff seen - <<'SEEN'
docker: networks 1, volumes 1
library: networks 2, volumes 0
SEEN
