using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Session;

/// <summary>Tells the manager the state of the node whenever it changes, and its load at intervals.</summary>
internal sealed class NodeStatusReporter(
    IManagerClient managerClient,
    WorkerIdentity identity,
    IEngine engine,
    NodeNetworkProvisioner networks,
    NodeVolumeProvisioner volumes,
    ServiceDiscoveryReconciler discovery,
    MeshReconciler mesh,
    IngressProcessSupervisor ingress,
    NodeStatusCollector statusCollector,
    WorkerStateFiles stateFiles,
    TimeProvider time
)
{
    /// <summary>How often the node is checked for changes to report.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>How often the node's load is reported if nothing else has changed. A quiet node is checked only then.</summary>
    private static readonly TimeSpan UsageInterval = TimeSpan.FromSeconds(10);

    /// <summary>A node is quiet once it has had no message, command or change for this long.</summary>
    private static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan CreationDelay = TimeSpan.FromMilliseconds(100);

    private readonly ChangeSignal _activity = new();
    private long _activeAt;
    private volatile bool _sendsInventory;

    /// <summary>Whether the manager wants the engine's networks and volumes in each report.</summary>
    public bool SendsInventory
    {
        get => _sendsInventory;
        set => _sendsInventory = value;
    }

    /// <summary>Makes the node be checked often for a while.</summary>
    public void RecordActivity()
    {
        Volatile.Write(ref _activeAt, time.GetTimestamp());
        _activity.Raise();
    }

    /// <summary>Reports until it is cancelled, or the connection fails.</summary>
    public async Task ReportAsync(CancellationToken ct)
    {
        var reported = Array.Empty<byte>();
        var reportedAt = time.GetTimestamp();
        IReadOnlyList<NodeImage>? reportedImages = null;
        while (true)
        {
            // Read before the state is checked, so that no change is missed: a deployment must learn of a held port
            // before it counts as done.
            var (held, engine, network, volume, image) = (
                discovery.HeldChange,
                statusCollector.EngineTurn,
                networks.NextCreation,
                volumes.NextCreation,
                statusCollector.Images.Next
            );
            var report = await BuildReportAsync(ct);
            var lasting = JsonWithoutDefaults.WriteBytes(report);
            var images = statusCollector.Images.Images;
            var isChanged = !lasting.AsSpan().SequenceEqual(reported) || images != reportedImages;
            if (isChanged)
                RecordActivity();
            if (isChanged || time.GetElapsedTime(reportedAt) >= UsageInterval)
            {
                await managerClient.ReportAsync(
                    statusCollector.WithUsage(report) with
                    {
                        Ingress = ingress.Traffic,
                        Images = images == reportedImages ? null : images,
                    },
                    ct
                );
                (reported, reportedAt, reportedImages) = (lasting, time.GetTimestamp(), images);
            }

            var due = Task.WhenAny(held, engine, image, WaitForNextCheckAsync(reportedAt, ct));

            // Wait a moment: reporting queries the engine, which is busy creating the container that the new network or
            // volume is for.
            if (await Task.WhenAny(due, network, volume) != due)
                await Task.WhenAny(due, Task.Delay(CreationDelay, time, ct));
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Ends the quiet when the engine's networks or volumes change: a deploy may need a volume that was just created by hand.</summary>
    public async Task WatchInventoryAsync(CancellationToken ct)
    {
        var filter = EngineObjectFilter
            .None.With("type", "network")
            .With("type", "volume")
            .With("event", "create")
            .With("event", "destroy");
        while (true)
        {
            try
            {
                await foreach (var _ in engine.WatchEventsAsync(filter, since: null, ct))
                    RecordActivity();
            }
            catch (EngineException)
            {
                // The engine's state is reported elsewhere, and each report of the load finds the changes too.
            }

            await Task.Delay(UsageInterval, time, ct);
        }
    }

    private async Task<NodeReport> BuildReportAsync(CancellationToken ct)
    {
        var report = await statusCollector.ReportAsync(identity.Id, ct) with
        {
            HeldPorts = discovery.Held,
            RulesRepairedAt =
                Nullable.Compare(discovery.RepairedAt, mesh.RepairedAt) > 0 ? discovery.RepairedAt : mesh.RepairedAt,
            SilentPeers = mesh.Link?.SilentPeers ?? [],
        };
        report = report with { Problems = ListProblems() };
        return _sendsInventory ? await statusCollector.AddInventoryAsync(report, mesh.Assigned, ct) : report;
    }

    private IReadOnlyList<NodeProblem> ListProblems() =>
        NodeProblem.ListPresent(
            (NodeProblemType.MeshDown, mesh.Link is null ? mesh.Problem : null),
            (NodeProblemType.RulesFailed, discovery.Failure),
            (NodeProblemType.DiskStalled, stateFiles.IsDiskStalled ? NodeProblem.StalledDiskMessage : null),
            (NodeProblemType.DiskUnwritable, stateFiles.DiskProblem),
            (NodeProblemType.IngressBlocked, ingress.Problem)
        );

    // Each check lists the engine's networks and volumes, so a quiet node checks less often.
    private Task WaitForNextCheckAsync(long reportedAt, CancellationToken ct)
    {
        var (activity, earliest) = (_activity.Next, Task.Delay(PollInterval, time, ct));
        var untilUsage = UsageInterval - time.GetElapsedTime(reportedAt);
        if (time.GetElapsedTime(Volatile.Read(ref _activeAt)) < QuietAfter || untilUsage <= PollInterval)
            return earliest;

        // Timers count whole milliseconds, and may end that much early.
        var usage = Task.Delay(untilUsage + TimeSpan.FromMilliseconds(5), time, ct);
        return Task.WhenAll(earliest, Task.WhenAny(activity, usage));
    }
}
