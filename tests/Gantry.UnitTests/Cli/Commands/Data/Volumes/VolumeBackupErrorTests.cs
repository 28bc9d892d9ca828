using System.Text;
using Gantry.Cli;
using Gantry.Cli.Output;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Data.Volumes;

public sealed class VolumeBackupErrorTests
{
    [Fact]
    public async Task A_failed_write_names_its_destination()
    {
        await using var server = new ScriptedServer();
        server.Json("GET /v1/volumes/data/archive", new string('x', 10_000));
        await using var output = new FileStream("/dev/full", FileMode.Open, FileAccess.Write, FileShare.Write, 0);
        using var error = new MemoryStream();

        var code = await CommandLineRunner.RunAsync(
            ["volume", "backup", "data", "-"],
            new CliRun(server).CreateEnvironment(output, error),
            MachineCommands.AddTo,
            TestContext.Current.CancellationToken
        );

        Assert.Contains("Cannot write standard output", Encoding.UTF8.GetString(error.ToArray()));
        Assert.Equal(ExitCode.Error, code);
    }
}
