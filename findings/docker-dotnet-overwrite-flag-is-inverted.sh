#!/usr/bin/env bash
# Docker.DotNet.Enhanced 4.4.1 with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root. The engine has a network of its own.
#
# Guess (written down after reading its source): AllowOverwriteDirWithFile = true lets a file of an archive replace a folder, and false forbids it.
# Seen:  the opposite. The value is sent unchanged as noOverwriteDirNonDir, so false deletes the folder with its content.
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
foreach (var allow in new[] { true, false })
{
    using var tar = File.OpenRead("file.tar");
    try
    {
        await client.Containers.ExtractArchiveToContainerAsync("box", new() { Path = "/", AllowOverwriteDirWithFile = allow }, tar);
        Console.WriteLine($"allow {allow}: accepted");
    }
    catch (DockerApiException ex) when (ex.Message.Contains("cannot overwrite directory"))
    {
        Console.WriteLine($"allow {allow}: cannot overwrite directory");
    }
}
CS
mkdir -p image/item
touch image/item/content
tar -C image -c item | docker import - base:1 >/dev/null
docker create --name box base:1 none >/dev/null
touch item
tar -cf file.tar item
dotnet run --disable-build-servers app/program.cs -- "$DOCKER_HOST" | grep '^allow' | tee seen
echo "left: $(docker cp box:/item - | tar -t | xargs)" | tee -a seen
diff seen - <<'SEEN'
allow True: cannot overwrite directory
allow False: accepted
left: item
SEEN
