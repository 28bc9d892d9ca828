using Gantry.Client.Routes;
using Gantry.Model.Nodes;

namespace Gantry.Benchmarks.Servers;

/// <summary>Many nodes of one server, with a folder for what they keep.</summary>
internal sealed class WorkerFleet : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gw-");
    private IReadOnlyList<SimulatedWorker> _workers = [];

    private WorkerFleet() { }

    public static async Task<WorkerFleet> JoinAsync(
        BenchServer server,
        int count,
        int atOnce,
        Action<int> assigned,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var workers = new WorkerFleet();
        var token = await CreateTokenAsync(server, count, ct);
        using var semaphore = new SemaphoreSlim(atOnce);
        workers._workers = await Task.WhenAll(Enumerable.Range(1, count).Select(JoinAsync));
        return workers;

        async Task<SimulatedWorker> JoinAsync(int number)
        {
            await semaphore.WaitAsync(ct);
            try
            {
                return await SimulatedWorker.JoinAsync(
                    server.Https,
                    token,
                    $"node-{number}",
                    workers._folder.FullName,
                    assigned,
                    time,
                    ct
                );
            }
            finally
            {
                semaphore.Release();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_workers.Select(w => w.DisposeAsync().AsTask()));
        _folder.Delete(recursive: true);
    }

    private static async Task<EncodedJoinToken> CreateTokenAsync(BenchServer server, int uses, CancellationToken ct)
    {
        var created = await server.CallAsync(NodeApi.CreateJoinToken.Bind(new(NodeRole.Worker, Uses: uses)), ct);
        return EncodedJoinToken.TryParse(created.Text, out var token)
            ? token
            : throw new InvalidOperationException("The Cannot read token.");
    }
}
