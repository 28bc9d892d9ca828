namespace Gantry.SystemTests.Labs;

/// <summary>
/// Three nodes and a spare machine that classes with <c>[Collection(nameof(SharedCluster))]</c> use in turn. Each test
/// has its own stack and image names, and removes its stack. A test that injects a fault starts its own cluster.
/// </summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : ICollectionFixture<SharedCluster>, IAsyncLifetime
{
    private LabCluster? _cluster;

    internal LabCluster Cluster => _cluster ?? throw new InvalidOperationException("Not started yet.");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _cluster = await LabCluster.StartAsync(workers: 2, Ct, spares: 1);

        await _cluster.AllowLateHeartbeatsAsync(Ct);
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }

    /// <summary>Ignores the exit code, because a test may fail before it deploys its stack.</summary>
    internal async ValueTask RemoveStackAsync(string stack) =>
        await Cluster.RunGantryAsync(Ct, "stack", "rm", stack, "--volumes", "--yes");
}
