using System.Runtime.CompilerServices;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;

namespace Gantry.Roles;

/// <summary>Connects a server to the worker in the same process. Sends the same bytes as over HTTPS, but without the network.</summary>
internal sealed class InProcessManagerClient(IManagerClient manager) : IManagerClient
{
    public async Task<WorkerHelloResponse> HelloAsync(WorkerHello hello, CancellationToken ct) =>
        Carried(await StoredAsync(manager.HelloAsync(Carried(hello), ct)));

    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(NodeId node, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var message in manager.ReceiveAsync(node, ct))
            yield return Carried(message);
    }

    public Task ReportAsync(TaskStatusReport report, CancellationToken ct) => manager.ReportAsync(Carried(report), ct);

    public async Task<HeartbeatResponse> HeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct) =>
        Carried(await manager.HeartbeatAsync(node, Carried(heartbeat), ct));

    public Task ReportAsync(NodeReport report, CancellationToken ct) => StoredAsync(ApplyReportAsync(report, ct));

    public async Task<RegistryLogin?> LoginForAsync(NodeId node, string registryHost, CancellationToken ct) =>
        await manager.LoginForAsync(node, registryHost, ct) is { } login ? Carried(login) : null;

    public async Task<SecretValue?> SecretForAsync(NodeId node, SecretKind kind, string name, int version, CancellationToken ct) =>
        await manager.SecretForAsync(node, kind, name, version, ct) is { } value ? Carried(value) : null;

    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct) => manager.OpenStreamAsync(node, streamId, ct);

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct) => manager.OpenImageStreamAsync(node, ct);

    private async Task<bool> ApplyReportAsync(NodeReport report, CancellationToken ct)
    {
        await manager.ReportAsync(Carried(report), ct);
        return true;
    }

    private static async Task<T> StoredAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Manager.State.StoreUnavailableException failure)
        {
            throw new WorkerConnectionException(failure.Message, failure);
        }
    }

    private static T Carried<T>(T message) => JsonWithoutDefaults.Read<T>(JsonWithoutDefaults.WriteBytes(message));
}
