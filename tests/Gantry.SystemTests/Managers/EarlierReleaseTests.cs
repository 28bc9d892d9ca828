using System.Runtime.CompilerServices;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Managers;

/// <summary>Tests that state from an earlier release keeps working.</summary>
public sealed class EarlierReleaseTests(LocalEngine engine)
{
    /// <summary>
    /// Made by the last build before the binary was native, with one stack of no replicas. Its keys protect nothing
    /// else.
    /// </summary>
    private const string Earlier = "v1";

    [Fact]
    public async Task A_data_folder_of_an_earlier_release_is_opened_with_its_stacks_and_can_be_deployed_to()
    {
        var ct = TestContext.Current.CancellationToken;
        var data = Directory.CreateTempSubdirectory("gc-earlier-");
        try
        {
            await HostTool.RunAsync(ct, "cp", "-r", Fixture(Earlier) + "/.", data.FullName);
            await HostTool.RunAsync(ct, "chmod", "-R", "go=", data.FullName);

            await using var server = await ServerProcess.StartAsync(
                new ServerPlace(engine.Engine, engine.Address.SocketPath) { DataDirectory = data.FullName },
                ct
            );

            var client = new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };
            Assert.Equal(
                "shop_web\n",
                (await client.RunAsync(ct, "service", "ls", "--format", "{{.Name}}")).ExpectSuccess().Output
            );
            (await client.RunAsync(ct, "service", "scale", "shop_web=1")).ExpectSuccess();
            (await client.RunAsync(ct, "stack", "rm", "shop", "--yes")).ExpectSuccess();
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }

    private static string Fixture(string name, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "Fixtures", "data", name));
}
