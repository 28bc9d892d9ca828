using System.Runtime.CompilerServices;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Nodes.Workers;

/// <summary>
/// Connects a server to the worker in the same process. Sends the same bytes as over HTTPS, but without the network.
/// </summary>
internal sealed class InProcessManagerClient(IManagerClient manager) : IManagerClient
{
    /// <summary>Cancelled when the manager stops, which ends the worker's session.</summary>
    public CancellationToken Stopping { get; init; }

    public async Task<WorkerHelloResponse> RegisterAsync(WorkerHello hello, CancellationToken ct) =>
        CloneViaJson(await TranslateStoreErrorsAsync(manager.RegisterAsync(CloneViaJson(hello), ct)));

    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(
        NodeId node,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        using var session = CancellationTokenSource.CreateLinkedTokenSource(ct, Stopping);
        await foreach (var message in manager.ReceiveAsync(node, session.Token))
            yield return CloneViaJson(message);
    }

    public Task ReportAsync(TaskStatusReport report, CancellationToken ct) =>
        manager.ReportAsync(CloneViaJson(report), ct);

    public async Task<HeartbeatResponse> SendHeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct) =>
        CloneViaJson(await manager.SendHeartbeatAsync(node, CloneViaJson(heartbeat), ct));

    public Task ReportAsync(NodeReport report, CancellationToken ct) =>
        TranslateStoreErrorsAsync(ApplyReportAsync(report, ct));

    public async Task<RegistryLogin?> GetRegistryLoginAsync(
        NodeId node,
        string registryHost,
        string? stack,
        CancellationToken ct
    ) => await manager.GetRegistryLoginAsync(node, registryHost, stack, ct) is { } login ? CloneViaJson(login) : null;

    public async Task<IReadOnlyList<ServiceNetworkEndpoints>> ListServiceAddressesAsync(
        NodeId node,
        CancellationToken ct
    ) => CloneViaJson(await manager.ListServiceAddressesAsync(node, ct));

    public async Task<SecretValue?> GetSecretAsync(
        NodeId node,
        SecretKind kind,
        string name,
        int version,
        CancellationToken ct
    ) => await manager.GetSecretAsync(node, kind, name, version, ct) is { } value ? CloneViaJson(value) : null;

    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct) =>
        manager.OpenStreamAsync(node, streamId, ct);

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct) =>
        manager.OpenImageStreamAsync(node, ct);

    private async Task<bool> ApplyReportAsync(NodeReport report, CancellationToken ct)
    {
        await manager.ReportAsync(CloneViaJson(report), ct);
        return true;
    }

    private static async Task<T> TranslateStoreErrorsAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Store.StoreUnavailableException ex)
        {
            throw new WorkerConnectionException(ex.Message, ex);
        }
    }

    private static T CloneViaJson<T>(T message) => JsonWithoutDefaults.Read<T>(JsonWithoutDefaults.WriteBytes(message));
}
