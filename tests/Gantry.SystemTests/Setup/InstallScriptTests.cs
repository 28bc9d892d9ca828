using System.Runtime.CompilerServices;
using Gantry.Host.Files;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary><c>install.sh</c> against a web server with the archive of <c>./dev publish</c>.</summary>
public sealed class InstallScriptTests
{
    [Fact]
    public async Task It_installs_a_release_with_wget_or_curl_and_nothing_that_has_a_wrong_checksum()
    {
        var packages = Environment.GetEnvironmentVariable("GANTRY_PACKAGES");
        Assert.SkipWhen(packages is null, "Set GANTRY_PACKAGES to the folder that ./dev publish has written.");
        var ct = TestContext.Current.CancellationToken;
        using var folder = new WorkFolder("install");
        var (script, port) = (GetScriptPath(), Ports.FindFree(1)[0]);
        await HostTool.RunAsync(ct, "shellcheck", script);
        using var server = new BackgroundProgram(
            "busybox",
            "httpd",
            "-f",
            "-p",
            $"127.0.0.1:{port}",
            "-h",
            folder.FullPath
        );

        var outcome = await new GantryCommand(folder.FullPath).RunScriptAsync(
            $$"""
            cp {{packages}}/gantry_*.tar.gz {{packages}}/SHA256SUMS .
            curl -fsS --retry 30 --retry-connrefused --retry-delay 1 -o /dev/null http://127.0.0.1:{{port}}/SHA256SUMS
            mkdir busybox; busybox --install -s busybox
            run() { GANTRY_PREFIX=$PWD/$1 /bin/sh {{script}} http://127.0.0.1:{{port}}; }

            PATH=$PWD/busybox run with-wget
            with-wget/bin/gantry --help >/dev/null; with-wget/lib/gantry/etcd --version >/dev/null

            echo >>"$(ls gantry_*)"
            if run damaged; then exit 1; fi
            [ ! -e damaged ]
            """,
            ct
        );

        Assert.Contains("The checksum of gantry_", outcome.ExpectSuccess().Errors, StringComparison.Ordinal);
    }

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "../../../../install.sh"));
}
