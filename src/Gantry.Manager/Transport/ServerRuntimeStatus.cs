using Gantry.Model.Api;
using Gantry.Model.Ids;

namespace Gantry.Manager.Transport;

/// <summary>The version, identity and self-checks of the running server.</summary>
/// <param name="NodeId">This server's own node; null until its worker has connected, and when it has none.</param>
/// <param name="Checks">Health checks: the store, the worker's session, the engine.</param>
internal sealed record ServerRuntimeStatus(
    string Version,
    string StoreBackend,
    DateTimeOffset StartedAt,
    Func<NodeId?> NodeId,
    Func<CancellationToken, Task<IReadOnlyList<ServerSelfCheckResult>>> Checks
)
{
    /// <summary>Returns the metrics of this manager's etcd member in the Prometheus text format; none without one.</summary>
    public Func<CancellationToken, Task<string>> ReadEtcdMetrics { get; init; } = _ => Task.FromResult("");

    /// <summary>The URL of the API that this server advertises.</summary>
    public string ApiAddress { get; init; } = "https://localhost:4000";

    /// <summary>Returns the URL of the web UI.</summary>
    public Func<string> PageAddress { get; init; } = () => "";
}
