using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;

namespace Gantry.Model.Wire;

/// <summary>
/// The connection from a worker to the manager. Two implementations carry the same bytes: in-process and HTTPS. Every
/// call throws <see cref="WorkerConnectionException"/> when the connection is down.
/// </summary>
public interface IManagerClient
{
    Task<WorkerHelloResponse> HelloAsync(WorkerHello hello, CancellationToken ct);

    /// <summary>What the node should run: first the full set, then changes, indefinitely. Also carries requests for streams.</summary>
    IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(NodeId node, CancellationToken ct);

    /// <summary>Returns when the reports are stored; until then the worker resends them.</summary>
    Task ReportAsync(TaskStatusReport report, CancellationToken ct);

    /// <returns>The manager's current values, from this response or an earlier one.</returns>
    Task<HeartbeatResponse> HeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct);

    /// <summary>Returns when the manager has processed the report.</summary>
    Task ReportAsync(NodeReport report, CancellationToken ct);

    /// <summary>
    /// The login for one pull; null when the cluster has none for that host. Refused to a node without a task that uses
    /// this registry.
    /// </summary>
    Task<RegistryLogin?> LoginForAsync(NodeId node, string registryHost, CancellationToken ct);

    /// <summary>
    /// One version of a secret or config; null when it no longer exists. Refused to a node without a task that uses it.
    /// </summary>
    Task<SecretValue?> SecretForAsync(NodeId node, SecretKind kind, string name, int version, CancellationToken ct);

    /// <summary>Responds to a <see cref="WorkerStreamRequest"/> by opening a separate two-way byte stream.</summary>
    Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct);

    /// <summary>
    /// Opens a stream over which the node gets an image from another one: it sends an <see cref="ImageTransferRequest"/> and
    /// receives an <see cref="ImageOffer"/>.
    /// </summary>
    Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct);
}

/// <summary>
/// The connection between worker and manager is down or was refused. The worker keeps its containers running and
/// reconnects.
/// </summary>
public sealed class WorkerConnectionException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The other side responded with a refusal: retrying soon will not help.</summary>
    public bool IsRefused { get; init; }

    /// <summary>The refusal has already been recorded as a cluster event.</summary>
    public bool IsOnRecord { get; init; }
}

/// <param name="Version">The protocol version that both sides use from now on.</param>
/// <param name="ClusterId">Set as a label on every engine object.</param>
public sealed record WorkerHelloResponse(int Version, string ClusterId, string NodeName, long Term)
{
    /// <summary>The heartbeat interval. Zero when the manager is too old to send it: use the default.</summary>
    public TimeSpan HeartbeatEvery { get; init; }

    /// <summary>Addresses of the managers, <c>https://host:port</c>; empty in-process.</summary>
    public IReadOnlyList<string> Managers { get; init => field = value ?? []; } = [];

    /// <summary>PEM of every CA that may have signed manager certificates; empty in-process.</summary>
    public string Authorities { get; init => field = value ?? ""; } = "";
}

/// <summary>Versions of the protocol between workers and managers. Each release speaks that of the one before, too.</summary>
public static class WorkerProtocolVersion
{
    public const int Oldest = 1;

    /// <summary>Of the subnets of a network, workers are told those that came or went.</summary>
    public const int PartialParts = 2;

    public const int Newest = PartialParts;
}

/// <summary>The first message of a worker: the protocol versions that it supports, and the properties of its node.</summary>
public sealed record WorkerHello(NodeId NodeId, string Hostname, string Address, int MinVersion, int MaxVersion, ReportedNodeProperties Facts)
{
    /// <summary>
    /// A random value per process: if two processes connect for one node at the same time, two machines share a copied
    /// data folder. Null when the worker is too old to send it.
    /// </summary>
    public string? Process { get; init; }

    /// <inheritdoc cref="NodeReport.ForeignRanges"/>
    public IReadOnlyList<string>? ForeignRanges { get; init; }

    /// <inheritdoc cref="WireGuardIdentity"/>
    public WireGuardIdentity? Mesh { get; init; }
}

/// <summary>The value of a secret or config, on its way to a task. Never stored or logged.</summary>
public sealed record SecretValue(byte[] Bytes);

/// <summary>A heartbeat: at most 64 bytes as JSON, never stored.</summary>
/// <param name="Term">The last leader's term that the worker received.</param>
/// <param name="Version">The version of the assignments whose names and routes the node has applied. It is told at once.</param>
public sealed record Heartbeat(long Term, long Version)
{
    /// <summary>The last heartbeat of a worker that was told to stop. Its containers keep running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStopping { get; init; }
}

/// <summary>The response to a heartbeat: <c>{}</c> when there is nothing new.</summary>
/// <param name="Authorities">
/// Fingerprints of the CAs that may have signed manager certificates, the current one first, separated by commas. Null:
/// unchanged since the last heartbeat. A worker that knows other CAs, or whose certificate was not issued by the first,
/// renews its certificate.
/// </param>
/// <param name="Problem">Why the manager no longer accepts the node; the connection ends with it.</param>
/// <param name="IsRefused">Reconnecting immediately will not help.</param>
public sealed record HeartbeatResponse(string? Authorities = null, string? Problem = null, bool IsRefused = false)
{
    /// <summary>The heartbeat interval from now on. Null: unchanged since the last heartbeat.</summary>
    public TimeSpan? HeartbeatEvery { get; init; }
}
