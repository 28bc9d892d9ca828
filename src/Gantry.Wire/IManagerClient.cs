using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;

namespace Gantry.Wire;

/// <summary>
/// The connection from a worker to the manager. Two implementations carry the same bytes: in-process and HTTPS. Every
/// call throws <see cref="WorkerConnectionException"/> when the connection is down.
/// </summary>
public interface IManagerClient
{
    Task<WorkerHelloResponse> RegisterAsync(WorkerHello hello, CancellationToken ct);

    /// <summary>
    /// Streams the node's assignments, first the full set and then the changes, and the manager's requests for streams.
    /// </summary>
    IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(NodeId node, CancellationToken ct);

    /// <summary>Returns when the reports are stored; until then the worker resends them.</summary>
    Task ReportAsync(TaskStatusReport report, CancellationToken ct);

    /// <returns>The manager's current values, from this response or an earlier one.</returns>
    Task<HeartbeatResponse> SendHeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct);

    /// <summary>Returns when the manager has processed the report.</summary>
    Task ReportAsync(NodeReport report, CancellationToken ct);

    /// <summary>
    /// The login for one pull; null when there is none for that host. Refused to a node without a task that uses
    /// this registry.
    /// </summary>
    /// <param name="stack">The stack whose own login is wanted; null for that of the cluster.</param>
    Task<RegistryLogin?> GetRegistryLoginAsync(NodeId node, string registryHost, string? stack, CancellationToken ct);

    /// <summary>
    /// One version of a secret or config; null when it no longer exists. Refused to a node without a task that uses it.
    /// </summary>
    Task<SecretValue?> GetSecretAsync(NodeId node, SecretKind kind, string name, int version, CancellationToken ct);

    /// <summary>The services of all networks that span nodes and are not internal, for DNS queries of the machine itself.</summary>
    Task<IReadOnlyList<ServiceNetworkEndpoints>> ListServiceAddressesAsync(NodeId node, CancellationToken ct);

    /// <summary>Responds to a <see cref="ManagerToWorkerMessage.StreamId"/> by opening a separate two-way byte stream.</summary>
    Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct);

    /// <summary>
    /// Opens a stream over which the node gets an image from another one: it sends an
    /// <see cref="ImageTransferRequest"/> and receives an <see cref="ImageOffer"/>.
    /// </summary>
    Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct);
}
