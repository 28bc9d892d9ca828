using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>compose#2619: a stack stops in the reverse order of its start.</summary>
public sealed class StopOrderTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("stop")]
    [InlineData("rm", "--yes")]
    public async Task An_application_still_reaches_its_database_while_it_shuts_down(params string[] verb)
    {
        var stack = RandomStack.CreateName("order");
        var folder = Directory.CreateDirectory(Path.Combine(shared.Process.Folder, stack)).FullName;
        var command = new GantryCommand(folder) { ["GANTRY_HOST"] = $"unix://{shared.Process.SocketPath}" };
        await shared.Process.DeployAndWaitAsync(
            stack,
            $"""
            services:
              db:
                image: busybox:1.36
                init: true
                command: [sh, -c, "printf saved >/index.html; exec httpd -f -p 80 -h /"]
              migrate:
                image: busybox:1.36
                command: "true"
                restart: "no"
                depends_on: [db]
              app:
                image: busybox:1.36
                depends_on: [migrate]
                command: [sh, -c, "trap 'sleep 2; wget -q -O /out/answer db; exit' TERM; sleep 100000 & wait"]
                volumes: ["{folder}:/out"]
            """,
            Ct
        );

        (await command.RunAsync(Ct, ["stack", .. verb, stack])).ExpectSuccess();

        Assert.Empty(await shared.Process.Cluster.GetRunningAsync(stack, Ct));
        Assert.Equal("saved", await File.ReadAllTextAsync(Path.Combine(folder, "answer"), Ct));
    }
}
