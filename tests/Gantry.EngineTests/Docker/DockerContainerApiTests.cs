using Gantry.Testing.Docker;

namespace Gantry.EngineTests.Docker;

public sealed class DockerContainerApiTests(LocalEngine local) : IAsyncDisposable
{
    private readonly EngineScope _scope = local.NewScope();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Twenty_containers_start_four_at_a_time()
    {
        await Parallel.ForEachAsync(
            Enumerable.Range(1, 20),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = Ct },
            async (i, ct) => await _scope.RunAsync($"c{i}", "sleep 600", ct)
        );

        var listed = await local.Engine.Containers.ListAsync(_scope.Ours, all: false, Ct);
        Assert.Equal(20, listed.Count(c => c.State == "running"));
    }

    public ValueTask DisposeAsync() => _scope.DisposeAsync();
}
