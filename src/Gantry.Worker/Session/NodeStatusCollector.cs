using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session;

/// <summary>
/// Collects the node's status for the manager: its hardware, its load, and whether its engine answers.
/// </summary>
internal sealed class NodeStatusCollector(
    TaskRunnerContext context,
    EngineWatcher engine,
    NodeImageWatcher images,
    Func<NodeResourceUsage> usage,
    Func<IReadOnlyList<TaskCgroupUsage>> tasks,
    Func<IReadOnlyList<string>> listAddresses,
    TimeProvider time
)
{
    // Reports must not wait for an engine that hangs.
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    private volatile CachedNodeProperties? _known;

    /// <summary>
    /// Completes when the engine goes down or recovers. This must be reported immediately, because the replacement of
    /// this node's tasks depends on it.
    /// </summary>
    public Task EngineTurn => engine.Turn;

    public NodeImageWatcher Images => images;

    /// <summary>Builds the report without the current load, which is read when the report is sent.</summary>
    public async Task<NodeReport> ReportAsync(NodeId id, CancellationToken ct)
    {
        var properties = await GetPropertiesAsync(ct);
        var (requested, requestedVolumes) = (
            QueryEngineAsync(context.Networks.GetInventoryAsync, ct),
            QueryEngineAsync(context.Volumes.GetInventoryAsync, ct)
        );
        var (networks, volumes) = (await requested, await requestedVolumes);
        return new NodeReport(id, properties, NodeResourceUsage.None, engine.Problem)
        {
            ForeignRanges = networks?.ForeignRanges,
            RefusedRanges = context.Networks.Refused,
            ForeignVolumes = volumes?.Foreign,
            MadeNetworks = networks?.Created,
            MadeVolumes = volumes?.Created,
            VolumeCopies = volumes?.Copies,
        };
    }

    /// <param name="mesh">The last mesh that any manager assigned.</param>
    /// <returns>The unchanged report if the engine does not respond.</returns>
    public async Task<NodeReport> AddInventoryAsync(NodeReport report, AssignedMesh? mesh, CancellationToken ct)
    {
        // The manager takes an inventory as proof that it also knows the node's volumes.
        if (report.VolumeCopies is null || await ListContainersAsync(all: false, ct) is not { } running)
            return report;
        var containers =
            from container in running.OrderBy(c => c.Name, StringComparer.Ordinal)
            let task = GantryObjectLabels.FindTaskId(container.Labels)
                ?? GantryObjectLabels.FindTaskId(container.Labels, GantryObjectLabels.InitForTask)
            where task is not null
            select ToInventory(task.Value, container);
        var peers = (mesh?.Nodes ?? []).Select(node => new InventoryPeer(node.Id, node.Name, node.Address));
        return report with { Inventory = new NodeInventory([.. containers], [.. peers]) };
    }

    private static InventoryContainer ToInventory(TaskId task, ContainerSummary container)
    {
        var labels = container.Labels;
        var found = new InventoryContainer(task, container.Name);
        if (!labels.ContainsKey(GantryObjectLabels.Task))
            return found;
        return found with
        {
            Service =
                $"{labels.GetValueOrDefault(GantryObjectLabels.Stack)}_{labels.GetValueOrDefault(GantryObjectLabels.Service)}",
            Image = container.Image,
            ImageId = container.ImageId,
            Storage =
            [
                .. container
                    .Mounts.Select(mount => mount.Name ?? mount.Source)
                    .OfType<string>()
                    .Order(StringComparer.Ordinal),
            ],
        };
    }

    /// <returns>Null if the engine does not respond.</returns>
    public async Task<IReadOnlyList<LocalTaskItem>?> ListTasksAsync(CancellationToken ct)
    {
        if (await ListContainersAsync(all: true, ct) is not { } all)
            return null;
        return
        [
            .. from container in all.OrderBy(c => c.Name, StringComparer.Ordinal)
            let task = GantryObjectLabels.FindTaskId(container.Labels)
            where task is not null
            select new LocalTaskItem(
                $"{task}",
                container.Name,
                container.Labels.GetValueOrDefault(GantryObjectLabels.Stack),
                container.Labels.GetValueOrDefault(GantryObjectLabels.Service),
                container.Image,
                container.State,
                container.Id
            ),
        ];
    }

    /// <summary>Returns the newest revision that the node has followed. Its containers may know more than its data directory.</summary>
    public async Task<FollowedRevision?> FindFollowedAsync(FollowedRevision? saved, CancellationToken ct) =>
        (await ListContainersAsync(all: true, ct) ?? [])
            .Select(container => GantryObjectLabels.FindRevision(container.Labels, context.Self.Id))
            .Append(saved)
            .OfType<FollowedRevision>()
            .MaxBy(revision => (revision.Epoch, revision.Number));

    public async Task<LocalNodeStats> GetStatsAsync(WorkerIdentity node, CancellationToken ct)
    {
        var facts = await GetPropertiesAsync(ct);
        var running = (await ListTasksAsync(ct))?.Count(task => task.State == "running") ?? 0;
        return new LocalNodeStats(node.Name, facts.Cpus, facts.MemoryBytes, facts.DiskBytes, running, GetUsage());
    }

    private Task<IReadOnlyList<ContainerSummary>?> ListContainersAsync(bool all, CancellationToken ct)
    {
        var filter = EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={context.ClusterId}");
        return QueryEngineAsync(token => context.Engine.Containers.ListAsync(filter, all, token), ct);
    }

    private NodeResourceUsage GetUsage() =>
        _known is { Folder: var folder }
            ? usage() with
            {
                DiskUsedBytes = HostDiskUsageReader.GetUsedBytes(folder),
                DiskInodeShare = HostDiskUsageReader.FindHighInodeShare(folder),
            }
            : usage();

    public NodeReport WithUsage(NodeReport report) => report with { Usage = GetUsage(), Tasks = tasks() };

    /// <summary>
    /// Queries the engine once, and again after it was restarted. While it is down the last facts remain, at first
    /// unknown.
    /// </summary>
    public async Task<ReportedNodeProperties> GetPropertiesAsync(CancellationToken ct)
    {
        var lost = engine.Lost;
        if (_known is { } known && (known.Lost == lost || engine.Problem is not null))
            return WithAddresses(WithFullestDisk(known));
        var timeout = _known is null ? Timeout.InfiniteTimeSpan : QueryTimeout;
        try
        {
            var version = await TimeoutRunner.RunAsync(timeout, time, context.Engine.GetVersionAsync, ct);
            var info = await TimeoutRunner.RunAsync(timeout, time, context.Engine.GetInfoAsync, ct);
            var host = new EngineHostSettings();
            context.EngineInfo = info;
            List<string> folders =
            [
                .. new[] { info.DockerRootDir, host.FindImageFolder(info) }
                    .OfType<string>()
                    .Distinct()
                    .Where(Directory.Exists),
            ];
            var folder = folders.FirstOrDefault("/");
            var properties = new ReportedNodeProperties(
                info.OsType ?? "linux",
                NormalizeArchitecture(info.Architecture),
                version.Version,
                version.ApiVersion,
                info.Cpus,
                info.MemTotal,
                HostDiskUsageReader.GetUsableBytes(folder)
            )
            {
                EngineLabels = NodePropertiesMapper.ParseLabels(info),
                GenericResources = NodePropertiesMapper.ParseResources(info),
                Kernel = info.KernelVersion ?? "",
                Gpus = NodePropertiesMapper.CountGpus(info, NodePropertiesMapper.DriverFolder),
            };
            return WithAddresses(WithFullestDisk(new CachedNodeProperties(properties, folder, folders, lost)));
        }
        catch (Exception ex) when (ex is EngineException or TimeoutException)
        {
            return _known?.Facts ?? ReportedNodeProperties.Unknown;
        }
    }

    // A node has one figure for its disk, and fails when either that of its volumes or that of its images is full.
    private static CachedNodeProperties WithFullestDisk(CachedNodeProperties known) =>
        known.Folders.Count > 1
        && known.Folders.MaxBy(HostDiskUsageReader.GetUsedShare) is { } fullest
        && fullest != known.Folder
            ? known with
            {
                Folder = fullest,
                Facts = known.Facts with { DiskBytes = HostDiskUsageReader.GetUsableBytes(fullest) },
            }
            : known;

    // Addresses change while the engine stays up, and must be reported even while it is down.
    private ReportedNodeProperties WithAddresses(CachedNodeProperties known)
    {
        try
        {
            var addresses = listAddresses();
            if (!addresses.SequenceEqual(known.Facts.Addresses))
                known = known with { Facts = known.Facts with { Addresses = addresses } };
        }
        catch (NetworkingException)
        {
            // Keep the last known facts.
        }

        _known = known;
        return known.Facts;
    }

    public async Task<IReadOnlyList<string>?> GetForeignRangesAsync(CancellationToken ct) =>
        (await QueryEngineAsync(context.Networks.GetInventoryAsync, ct))?.ForeignRanges;

    /// <returns>Null if the engine does not respond soon.</returns>
    private async Task<T?> QueryEngineAsync<T>(Func<CancellationToken, Task<T>> ask, CancellationToken ct)
        where T : class
    {
        if (engine.Problem is not null)
            return null;
        try
        {
            return await TimeoutRunner.RunAsync(QueryTimeout, time, ask, ct);
        }
        catch (Exception ex) when (ex is EngineException or NetworkingException or TimeoutException)
        {
            return null;
        }
    }

    // The engine uses the kernel's architecture names here and the images' names everywhere else.
    private static string NormalizeArchitecture(string? kernel) =>
        kernel switch
        {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "armv7l" => "arm",
            null => "",
            _ => kernel,
        };

    /// <param name="Folder">The one of <paramref name="Folders"/> whose disk is reported.</param>
    private sealed record CachedNodeProperties(
        ReportedNodeProperties Facts,
        string Folder,
        List<string> Folders,
        int Lost
    );
}
