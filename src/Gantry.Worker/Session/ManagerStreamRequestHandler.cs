using System.Collections.Concurrent;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Tasks;
using Gantry.Worker.Upgrades;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Session;

/// <summary>Opens the streams that the manager requests, and owns each until it ends.</summary>
internal sealed partial class ManagerStreamRequestHandler(
    IManagerClient managerClient,
    WorkerIdentity identity,
    TaskRunnerContext context,
    NodeTaskReconciler tasks,
    NodeNetworkStatusReader network,
    TaskUsageSampler usage,
    ImageGarbageCollector images,
    NodeUpgrader upgrader,
    NodeCommandRunner commands,
    TimeProvider time,
    ILogger<ManagerStreamRequestHandler> log
)
{
    private const int MaxReasonLength = 500;

    private readonly ConcurrentDictionary<string, Task> _open = new();
    private readonly VolumeStreamHandler _volumes = new(context, time);

    public void Handle(WorkerStreamRequest request, CancellationToken ct) => _open[request.Id] = RunAsync(request, ct);

    private async Task RunAsync(WorkerStreamRequest request, CancellationToken ct)
    {
        try
        {
            await using var stream = await managerClient.OpenStreamAsync(identity.Id, request.Id, ct);
            switch (request.Kind)
            {
                case WorkerStreamType.Logs:
                    await new TaskLogStream(context, tasks, time).RunAsync(request, stream, ct);
                    break;
                case WorkerStreamType.Exec:
                    await new ExecStream(context, tasks).RunAsync(request, stream, ct);
                    break;
                case WorkerStreamType.Usage:
                    await new TaskUsageStream(usage, identity.Name).RunAsync(stream, ct);
                    break;
                case WorkerStreamType.TryLogin:
                    await TryLoginAsync(request, stream, ct);
                    break;
                case WorkerStreamType.ResolveImage or WorkerStreamType.PruneImages or WorkerStreamType.NetworkStatus:
                    await stream.WriteAsync(await ReadAsync(request, ct), ct);
                    break;
                case WorkerStreamType.SendImage:
                    await context.Images.Transfers.SendAsync(request.Image ?? "", stream, ct);
                    break;
                case WorkerStreamType.ReceiveImage:
                    await context.Images.ReceiveAsync(request.Image, stream, ct);
                    break;
                case WorkerStreamType.RunCommand:
                    await commands.RunAsync(stream, ct);
                    break;
                case var kind when request.Upgrade is { } upgrade:
                    await UpgradeAsync(kind, upgrade, stream, ct);
                    break;
                default:
                    await _volumes.RunAsync(request, stream, ct);
                    break;
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The session has ended, and its streams with it.
        }
        catch (Exception ex)
        {
            // Loop boundary: a broken stream, usually because its reader disconnected, must not affect the others.
            LogBroken(request.Kind, ex.Message);
        }
        finally
        {
            _open.TryRemove(request.Id, out _);
        }
    }

    private Task UpgradeAsync(WorkerStreamType kind, NodeUpgradeRequest upgrade, Stream stream, CancellationToken ct) =>
        commands.RefusesOperations && kind is WorkerStreamType.CheckBinary or WorkerStreamType.RunBinary
            ? stream.WriteMessageAsync(new NodeUpgradeResult(NodeCommandRunner.Refusal), ct)
            : upgrader.RunAsync(kind, upgrade, stream, ct);

    private async Task<byte[]> ReadAsync(WorkerStreamRequest request, CancellationToken ct) =>
        request.Kind == WorkerStreamType.NetworkStatus ? JsonWithoutDefaults.WriteBytes(await network.ReadAsync(ct))
        : request.Kind == WorkerStreamType.PruneImages
            ? JsonWithoutDefaults.WriteBytes(await images.PruneAsync(request.IsDryRun, ct))
        : JsonWithoutDefaults.WriteBytes(await ResolveAsync(request, ct));

    private async Task TryLoginAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        var problem = "";
        try
        {
            if (GetRegistryAuth(request) is { } login)
                await context.Engine.CheckLoginAsync(login, ct);
        }
        catch (EngineException ex)
        {
            problem = ex.Message;
        }

        await stream.WriteAsync(System.Text.Encoding.UTF8.GetBytes(problem + "\n"), ct);
    }

    private async Task<ResolvedImage> ResolveAsync(WorkerStreamRequest request, CancellationToken ct)
    {
        try
        {
            var found = await context.Engine.Images.InspectInRegistryAsync(
                request.Image ?? "",
                GetRegistryAuth(request),
                ct
            );
            return new ResolvedImage(found.Descriptor.Digest);
        }
        catch (EngineException ex)
        {
            // A proxy in front of a registry may respond with a whole page.
            var reason = ex.Message;
            return new ResolvedImage(
                Digest: null,
                reason.Length <= MaxReasonLength ? reason : reason[..MaxReasonLength] + "…"
            );
        }
    }

    private static EngineRegistryAuth? GetRegistryAuth(WorkerStreamRequest request) =>
        request.Login is { } login ? EngineRegistryAuth.FromLogin(login) : null;

    [LoggerMessage(LogLevel.Warning, "A {Kind} stream ended unexpectedly: {Reason}")]
    private partial void LogBroken(WorkerStreamType kind, string reason);
}
