using System.Runtime.Versioning;
using Gantry.Cli.Remote;
using Gantry.Host.Files;
using Gantry.Testing.Docker;

namespace Gantry.UnitTests.Remote;

/// <summary>A new machine runs apt by itself. The real apt-get works here on folders of its own, without sources.</summary>
[SupportedOSPlatform("linux")]
public sealed class InstallDockerScriptTests
{
    [Theory]
    [InlineData("lists")]
    [InlineData("archives")]
    public async Task The_installation_waits_while_another_apt_has_a_lock(string locked)
    {
        using var folder = new WorkFolder("apt");
        var root = folder.FullPath;
        folder.Write("status", "");
        folder.Write("lists/partial/.keep", "");
        folder.Write("archives/partial/.keep", "");
        var config = folder.Write(
            "apt.conf",
            $"""
            Dir::Etc "{root}/etc"; Dir::Log "{root}"; Dir::Cache "{root}"; Dir::State "{root}"; Dir::State::status "{root}/status";
            """
        );

        // "clean" takes the lock of the archives, as an installation does. The other apt ends during the first pause.
        WriteProgram(
            "apt-get",
            $"""case "$*" in *update) job=update ;; *) job=clean ;; esac; APT_CONFIG={config} /usr/bin/apt-get $job || exit; echo $job >>{root}/done"""
        );
        WriteProgram("sleep", $"/bin/rm {root}/{locked}/lock");
        WriteProgram("docker", "echo 29.0.0");
        using var other = File.Create(folder.GetPath($"{locked}/lock"));
        other.Lock(0, 0);

        var version = await HostTool.RunAsync(
            TestContext.Current.CancellationToken,
            [
                "env",
                $"PATH={root}/bin",
                "/bin/sh",
                "-c",
                RemoteScript.ReadResource(RemoteScript.InstallDocker.Name),
                "gantry",
                "apt-get",
                "manager",
            ]
        );

        Assert.Equal("29.0.0", version);
        Assert.Equal(
            ["update", "clean"],
            await File.ReadAllLinesAsync(folder.GetPath("done"), TestContext.Current.CancellationToken)
        );

        void WriteProgram(string name, string script) =>
            File.SetUnixFileMode(
                folder.Write($"bin/{name}", $"#!/bin/sh\n{script}\n"),
                UnixFileMode.UserRead | UnixFileMode.UserExecute
            );
    }
}
