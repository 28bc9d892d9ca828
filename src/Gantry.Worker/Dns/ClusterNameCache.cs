using System.Net;
using Gantry.Model.Threading;
using Gantry.Wire;

namespace Gantry.Worker.Dns;

/// <summary>
/// The names of services on networks that this node does not have. Only the machine itself may ask for them, and few do,
/// so they are fetched from the manager on demand.
/// </summary>
internal sealed class ClusterNameCache(
    Func<CancellationToken, Task<IReadOnlyList<ServiceNetworkEndpoints>>> fetch,
    TimeProvider time
)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private Task<NameTable?>? _table;
    private long _fetchedAt;

    /// <returns>Null if the manager does not answer.</returns>
    public Task<NameTable?> GetAsync()
    {
        lock (_lock)
        {
            if (_table is null || time.GetElapsedTime(_fetchedAt) > Lifetime)
                (_table, _fetchedAt) = (FetchAsync(), time.GetTimestamp());
            return _table;
        }
    }

    // Without the virtual address, which works only on nodes that have the network.
    private static DnsServiceEntry ToEntry(ServiceNetworkEndpoints service) =>
        new(
            service.Stack,
            service.Service,
            Aliases: [],
            [
                .. service.Replicas.Select(replica => new DnsReplicaAddress(
                    replica.Slot,
                    IPAddress.Parse(replica.Address)
                )),
            ]
        )
        {
            Ports = service.Ports,
        };

    private async Task<NameTable?> FetchAsync()
    {
        try
        {
            var services = await TimeoutRunner.RunAsync(Lifetime, time, fetch, CancellationToken.None);
            return new NameTable(
                [new DnsNetwork("cluster", Subnet: default, [.. services.Select(ToEntry)])],
                clients: []
            );
        }
        catch (Exception ex) when (ex is WorkerConnectionException or TimeoutException)
        {
            return null;
        }
    }
}
