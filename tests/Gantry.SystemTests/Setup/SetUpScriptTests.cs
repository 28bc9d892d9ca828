using Gantry.Cli.Remote;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>
/// Tests the setup script of <c>gantry node add</c> on simulated machines without Docker or with systemd. The shell and
/// files are real, in a separate mount namespace. The package manager and service manager are stubs that record their
/// calls.
/// </summary>
public sealed class SetUpScriptTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-setup-");

    private string Asked => Path.Combine(_folder.FullName, "asked");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(
        "apt-get",
        "apt-get -q update|apt-get -q -y install --no-install-recommends docker.io apparmor ca-certificates tzdata"
    )]
    [InlineData("dnf", "dnf -q -y install moby-engine")]
    [InlineData("apk", "apk add --quiet docker")]
    public async Task Docker_is_installed_if_missing_and_started(string installer, string asked)
    {
        StandIn(installer, "case \"$*\" in *docker* | *moby*) touch \"$HERE/installed\" ;; esac");
        StandIn("rc-service", "touch \"$HERE/started\"");
        StandIn("rc-update", "");
        StandIn("docker", "[ -e \"$HERE/started\" ] && echo 28.0.0", isToldOf: false);

        var version = await RunAsync(
            RemoteScript.InstallDocker,
            "for file in $(command -v dockerd); do mount --bind /dev/null $file; done",
            "",
            [installer, "worker"]
        );

        Assert.Equal("28.0.0\n", version);
        Assert.True(File.Exists(Path.Combine(_folder.FullName, "installed")));
        Assert.Equal(
            $"{asked}|rc-update add docker default|rc-service docker start",
            string.Join('|', await File.ReadAllLinesAsync(Asked, Ct))
        );
    }

    [Fact]
    public async Task The_systemd_unit_is_installed_with_a_private_token_file()
    {
        StandIn("systemctl", "");
        const string emptied =
            "for folder in /etc/gantry /etc/systemd/system; do mkdir -p $folder; mount -t tmpfs none $folder; done";

        var rawText = await RunAsync(
            RemoteScript.StartWithSystemd,
            emptied,
            "gantry-join-1-secret\n[Unit]\nDescription=Gantry worker\n",
            ["https://192.0.2.1:4000", "web 1"],
            then: "cat /etc/gantry/worker.env /etc/systemd/system/gantry-worker.service; stat -c '%a %n' /etc/gantry/* /etc/systemd/system/*"
        );

        Assert.Equal(
            """
            GANTRY_JOIN=https://192.0.2.1:4000
            GANTRY_TOKEN=gantry-join-1-secret
            GANTRY_NAME=web 1
            [Unit]
            Description=Gantry worker
            600 /etc/gantry/worker.env
            644 /etc/systemd/system/gantry-worker.service

            """,
            rawText
        );
        Assert.Equal(
            "systemctl daemon-reload\nsystemctl enable gantry-worker\nsystemctl restart --no-block gantry-worker\n",
            await File.ReadAllTextAsync(Asked, Ct)
        );
    }

    private void StandIn(string name, string then, bool isToldOf = true)
    {
        var path = Path.Combine(_folder.CreateSubdirectory("bin").FullName, name);
        File.WriteAllText(path, $"#!/bin/sh\n{(isToldOf ? $"echo \"{name} $*\" >>\"$HERE/asked\"" : "")}\n{then}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <param name="before">A script that prepares the machine. Its changes are discarded afterwards.</param>
    private async Task<string> RunAsync(
        RemoteScript script,
        string before,
        string input,
        string[] arguments,
        string then = ""
    )
    {
        var here = _folder.FullName;
        await File.WriteAllTextAsync($"{here}/input", input, Ct);
        await File.WriteAllTextAsync(
            $"{here}/all.sh",
            $"set -e\n{before}\nexport HERE={here} PATH={here}/bin:$PATH\n{script.BuildCommandLine(arguments, throughSudo: false)} <{here}/input\n{then}\n",
            Ct
        );
        var (exitCode, output, errors) = await HostTool.TryRunAsync(Ct, "unshare", "--mount", "sh", $"{here}/all.sh");
        Assert.True(exitCode == 0, errors);
        return output;
    }
}
