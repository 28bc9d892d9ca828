using System.Net;
using System.Security.Cryptography;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Managers;

public sealed class FullDataDirectoryTests(LocalEngine engine)
{
    private const int PaddingBytes = 200_000;

    [Fact]
    public async Task A_full_disk_only_blocks_changes_and_freeing_space_is_enough_to_recover()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("stays");
        await using var disk = await SmallDisk.MountAsync(8, ct);
        await using var server = await ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.Address.SocketPath)
            {
                DataDirectory = Path.Combine(disk.Folder, "data"),
            },
            ct
        );
        await server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 2), ct);
        var before = await server.Cluster.GetRunningAsync(stack, ct);

        disk.Fill();
        var rejected = await FirstRefusalAsync(server, ct);
        Assert.Equal((HttpStatusCode)507, rejected.Status);
        Assert.Equal("application/problem+json", rejected.ContentType);
        Assert.Equal("store_full", rejected.Problem?.Code);
        Assert.Contains("Free some disk space", rejected.Problem?.Detail, StringComparison.Ordinal);

        Assert.Contains((await server.Api.GetStatusAsync(ct)).Checks, c =>
            c.Problem?.Contains("changes are rejected", StringComparison.Ordinal) == true
        );

        // Kill one container. The other containers, the server and read requests keep working.
        await server.Cluster.KillAsync(before[0].Id, ct);
        Assert.Contains((await server.Api.GetStacksAsync(ct)).Items, s => s.Name == stack);
        Assert.Equal((HttpStatusCode)507, (await FirstRefusalAsync(server, ct)).Status);
        Assert.Contains(before[1], await server.Cluster.GetRunningAsync(stack, ct));

        disk.Free();
        await server.WaitUntilAsync(
            async token =>
                await server.IsInServiceAsync(stack, token)
                && (await server.Cluster.GetRunningAsync(stack, token)).Count == 2,
            Eventually.WaitTimeout,
            "the one that died is replaced",
            ct
        );
        await server.DeployAndWaitAsync(RandomStack.CreateName("later"), Composes.Sleeper(), ct);
        Assert.Contains(before[1], await server.Cluster.GetRunningAsync(stack, ct));
        Assert.All((await server.Api.GetStatusAsync(ct)).Checks, c => Assert.Null(c.Problem));
        Assert.False(server.HasExited);
    }

    // Writes still succeed while they fit into pages already allocated to the store's log.
    private static async Task<ChangeResult> FirstRefusalAsync(ServerProcess server, CancellationToken ct)
    {
        for (var attempt = 0; attempt < 50; attempt++)
        {
            var compose = $"# {RandomNumberGenerator.GetHexString(PaddingBytes)}\n{Composes.Sleeper(replicas: 0)}";
            var result = await server.Api.TryDeployAsync(RandomStack.CreateName("fill"), compose, ct);
            if (!result.IsAccepted)
                return result;
        }

        throw new InvalidOperationException("The disk is full and takes whatever it is given.");
    }
}
