using Gantry.Cli.Remote;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>Tests the scripts that run on remote machines with an unknown shell.</summary>
public sealed class RemoteScriptTests
{
    [Fact]
    public async Task Remote_scripts_pass_shellcheck()
    {
        var ct = TestContext.Current.CancellationToken;
        var folder = Directory.CreateTempSubdirectory("gc-scripts-");
        try
        {
            RemoteScript[] scripts =
            [
                RemoteScript.Inspect,
                RemoteScript.InstallDocker,
                RemoteScript.PutBinary,
                RemoteScript.StartWithSystemd,
                RemoteScript.StartWithoutSystemd,
                RemoteScript.AwaitJoin,
                RemoteScript.OpenFirewall,
                RemoteScript.PutSettings,
                RemoteScript.StartServer,
                RemoteScript.RestoreServer,
                RemoteScript.CreateToken,
            ];
            foreach (var script in scripts)
                await File.WriteAllTextAsync(
                    Path.Combine(folder.FullName, script.Name),
                    RemoteScript.ReadResource(script.Name),
                    ct
                );

            await HostTool.RunAsync(
                ct,
                ["shellcheck", "--shell=sh", .. scripts.Select(s => Path.Combine(folder.FullName, s.Name))]
            );
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
