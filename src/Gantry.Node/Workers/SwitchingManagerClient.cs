using System.Runtime.CompilerServices;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Threading;
using Gantry.Wire;

namespace Gantry.Nodes.Workers;

/// <summary>
/// The link of a node's worker: to the manager in its process while that is the only one, and otherwise over HTTPS. Each
/// session stays on the link that it began on.
/// </summary>
internal sealed class SwitchingManagerClient : IManagerClient
{
    private readonly ChangeSignal _promotionChanged = new();
    private volatile IManagerClient? _session;
    private volatile bool _isPromoted;

    /// <summary>The link for the next session; null while the node changes its role.</summary>
    public IManagerClient? Target { get; set; }

    private IManagerClient Session =>
        _session ?? throw new WorkerConnectionException("The manager on this node is starting.");

    public async Task<WorkerHelloResponse> RegisterAsync(WorkerHello hello, CancellationToken ct)
    {
        _session = Target;
        var response = await Session.RegisterAsync(hello, ct);
        SetPromoted(response.IsPromoted);
        return response;
    }

    /// <summary>Returns once the last word of the manager is that the node was promoted.</summary>
    public async Task WaitForPromotionAsync(CancellationToken ct)
    {
        for (var changed = _promotionChanged.Next; !_isPromoted; changed = _promotionChanged.Next)
            await changed.WaitAsync(ct);
    }

    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(
        NodeId node,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await foreach (var message in Session.ReceiveAsync(node, ct))
        {
            if (message.Assignments?.Managers is { } managers)
                SetPromoted(managers.IsPromoted);
            yield return message;
        }
    }

    public Task ReportAsync(TaskStatusReport report, CancellationToken ct) => Session.ReportAsync(report, ct);

    public Task<HeartbeatResponse> SendHeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct) =>
        Session.SendHeartbeatAsync(node, heartbeat, ct);

    public Task ReportAsync(NodeReport report, CancellationToken ct) => Session.ReportAsync(report, ct);

    public Task<RegistryLogin?> GetRegistryLoginAsync(
        NodeId node,
        string registryHost,
        string? stack,
        CancellationToken ct
    ) => Session.GetRegistryLoginAsync(node, registryHost, stack, ct);

    public Task<IReadOnlyList<ServiceNetworkEndpoints>> ListServiceAddressesAsync(NodeId node, CancellationToken ct) =>
        Session.ListServiceAddressesAsync(node, ct);

    public Task<SecretValue?> GetSecretAsync(
        NodeId node,
        SecretKind kind,
        string name,
        int version,
        CancellationToken ct
    ) => Session.GetSecretAsync(node, kind, name, version, ct);

    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct) =>
        Session.OpenStreamAsync(node, streamId, ct);

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct) =>
        Session.OpenImageStreamAsync(node, ct);

    private void SetPromoted(bool isPromoted)
    {
        _isPromoted = isPromoted;
        _promotionChanged.Raise();
    }
}
