using System.Globalization;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>
/// Asks the nodes for their copies of some volumes, for decisions that must not rest on a report from seconds ago.
/// </summary>
internal sealed class VolumeCopyInspector(StateStore store, NodeClient nodeClient, TimeProvider time)
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Returns when the store knows which ready nodes have these volumes. For nodes that do not respond, the last
    /// report is used.
    /// </summary>
    /// <param name="names">Names or name templates.</param>
    public Task RefreshAsync(IReadOnlyList<string> names, CancellationToken ct) =>
        InspectAsync(names, isMeasured: false, ct);

    /// <summary>
    /// Describes each copy of a volume in one line, for example
    /// <c>two: 38.4 MiB, last changed 2026-12-27 06:10 UTC</c>.
    /// </summary>
    private async Task<List<string>> DescribeCopiesAsync(string volume, CancellationToken ct)
    {
        var measured = await InspectAsync([volume], isMeasured: true, ct);
        return store
            .Current.FindCopies(volume)
            .ConvertAll(copy =>
            {
                var state = copy.IsUsable ? "" : $" ({copy.Marker?.State.ToString().ToLowerInvariant()})";
                return measured.Find(m => m.Node == copy.Node.Name) is { ModifiedAt: { } timestamp, Bytes: var bytes }
                    ? string.Create(
                        CultureInfo.InvariantCulture,
                        $"{copy.Node.Name}: {QuantityFormatter.FormatBytes(bytes)}, last changed {timestamp:yyyy-MM-dd HH:mm:ss} UTC{state}"
                    )
                    : $"{copy.Node.Name}: size and last change are unknown{state}";
            });
    }

    /// <summary>
    /// Returns when the store knows that a node has a complete copy of a volume, or after a few seconds.
    /// </summary>
    public Task WaitForRestoreAsync(string volume, NodeId node, CancellationToken ct) =>
        WaitAsync(state => HasCompleteCopy(state.Find(node), volume), ct);

    /// <summary>
    /// Returns when all tasks on stale copies of a volume have been marked to stop, or after a few seconds.
    /// </summary>
    public Task WaitForStopRequestsAsync(string name, CancellationToken ct) =>
        WaitAsync(
            state =>
                state.FindVolume(name) is not { } volume
                || !volume
                    .StaleNodes.SelectMany(node => state.FindHolders(node, [volume]))
                    .Any(task => task is { IsLive: true, State: TaskState.Running }),
            ct
        );

    /// <summary>Like <see cref="RefreshAsync"/>, for the volumes of a stack that have no home yet, and their standby copies.</summary>
    public Task RefreshHomelessAsync(StackSpec stack, CancellationToken ct) =>
        FindHomeless(stack).Select(v => v.Template).Distinct().ToList() is { Count: > 0 } names
            ? RefreshAsync([.. names, .. names.Select(VolumeStandby.GetName)], ct)
            : Task.CompletedTask;

    /// <summary>Returns the volumes of a stack whose copy a user must choose before it is deployed.</summary>
    public async Task<List<VolumeCopyChoice>> FindChoicesAsync(StackSpec stack, CancellationToken ct)
    {
        var undecided = FindHomeless(stack)
            .GroupBy(v => v.Name)
            .Where(uses => IsUndecided(store.Current, uses.Key, uses.Any(u => u.IsPerNode)))
            .Select(uses => uses.Key);
        var choices = new List<VolumeCopyChoice>();
        foreach (var volume in undecided)
        {
            var copies = string.Join("; ", await DescribeCopiesAsync(volume, ct));
            var others = EmptyStartFinder
                .DescribeCopies(store.Current, volume)
                .Select(advice => $" Another copy may be newer. {advice}");
            choices.Add(
                new VolumeCopyChoice(
                    volume,
                    $"Volume {volume} exists already, and it is unknown which copy has the current data. {copies}.",
                    $"Choose one with 'gantry volume use {volume} --node NODE', or start empty with 'gantry volume reset {volume}'. Then deploy again.{string.Concat(others)}"
                )
            );
        }

        return choices;
    }

    /// <inheritdoc cref="VolumeContentReader"/>
    public async Task<IReadOnlyList<VolumeDiskUsage>> ReadContentsAsync(
        IReadOnlyList<SuspectedDanger> suspects,
        CancellationToken ct
    )
    {
        var places = suspects
            .SelectMany(suspect => suspect.Change?.Places ?? [])
            .Union(
                suspects
                    .Where(suspect => suspect.NeedsDatabaseIn is not null || suspect.NeedsWriteAheadLog)
                    .Select(suspect => suspect.Subject)
            )
            .ToLookup(StorageChange.IsFolder);
        var inFolders = InspectFoldersAsync([.. places[true]], ct);

        // Measuring a large volume may time out, which must not hide a database in another one.
        NodeCommand.InspectVolumes[] commands =
        [
            new([.. places[false]], IsMeasured: false, FindsDatabases: true),
            new([.. suspects.Where(s => s.NeedsData).Select(s => s.Subject)], IsMeasured: true),
        ];
        var answers = await Task.WhenAll(
            from command in commands
            where command.Names.Count > 0
            from node in nodeClient.ReadyNodes
            select InspectAsync(node, command, ct)
        );
        return [.. answers.SelectMany(found => found), .. await inFolders];
    }

    private async Task<List<VolumeDiskUsage>> InspectFoldersAsync(List<string> paths, CancellationToken ct)
    {
        var nodes = paths.Count == 0 ? [] : nodeClient.ReadyNodes;
        var (answers, _) = await nodeClient.CallAsync(nodes, new NodeCommand.InspectFolders(paths), ct);
        return
        [
            .. answers.SelectMany(answer => answer.Item2, (answer, folder) => folder with { Node = answer.Item1.Name }),
        ];
    }

    /// <summary>Asks the nodes whether containers have changed the volumes of a stack's relative mounts.</summary>
    /// <returns>All such volumes that exist. The status is null if a node with a current copy has not answered.</returns>
    public async Task<Dictionary<ProjectVolumeName, ProjectVolumeStatus?>> InspectProjectVolumesAsync(
        string stack,
        CancellationToken ct
    )
    {
        var state = store.Current;

        var volumes = DataInventory
            .Read(state)
            .OnNodes.Where(copy => !copy.IsRenamed)
            .Select(copy => copy.Name)
            .Union(state.Volumes.Where(volume => volume.Homes.Count > 0).Select(volume => volume.Name))
            .Select(ProjectVolumeName.Parse)
            .OfType<ProjectVolumeName>()
            .Where(volume => volume.Stack == stack)
            .ToList();
        var found =
            volumes.Count == 0
                ? []
                : await InspectAsync(volumes.ConvertAll(volume => $"{volume}"), isMeasured: false, ct);
        return volumes.ToDictionary(volume => volume, volume => GetStatus($"{volume}"));

        ProjectVolumeStatus? GetStatus(string name)
        {
            var copies = GetCurrentNodes(state, name)
                .Select(node => state.GetNodeName(node))
                .Select(node => found.Find(copy => (copy.Name, copy.Node) == (name, node))?.Project)
                .ToList();
            return copies.Find(copy => copy is { HasData: true })
                ?? (copies.Contains(null) ? null : copies.FirstOrDefault());
        }
    }

    /// <summary>Asks the ready nodes that have a current copy of a volume what a delivery would do.</summary>
    /// <exception cref="ChangeRefusedException">One of them has failed.</exception>
    public async Task<FileComparison> CompareFilesAsync(NodeCommand.CompareFiles command, CancellationToken ct)
    {
        var nodes = nodeClient.ReadyNodes.IntersectBy(GetCurrentNodes(store.Current, command.Volume), node => node.Id);
        var (answers, failures) = await nodeClient.CallAsync(nodes, command, ct);
        if (failures is [var (_, failure), ..])
            throw new ChangeRefusedException(
                $"Cannot compare the project's files with volume {command.Volume}. {failure.Message}"
            );
        var all = answers.ConvertAll(answer => answer.Item2);
        return new(
            [.. all.SelectMany(one => one.Changed)],
            [.. all.SelectMany(one => one.Replaced).Distinct()],
            [.. all.SelectMany(one => one.Conflicts)]
        );
    }

    // The volume of a removed stack has no record.
    private static IEnumerable<NodeId> GetCurrentNodes(Snapshot state, string volume)
    {
        if (state.FindVolume(volume) is { Homes: [_, ..] homes })
            return homes.Select(home => home.Node);
        var copies = state.FindCopies(volume);
        return copies
            .Where(copy => copy.IsUsable || !copies.Exists(other => other.IsUsable))
            .Select(copy => copy.Node.Id);
    }

    private Task<bool> WaitAsync(Func<Snapshot, bool> condition, CancellationToken ct) =>
        store.TryWaitUntilAsync(condition, ReportTimeout, time, ct);

    private IEnumerable<(string Template, string Name, bool IsPerNode)> FindHomeless(StackSpec stack) =>
        from service in stack.Services
        from name in service
            .Container.GetVolumeNames()
            .Where(name => stack.Volumes.Any(v => v.Name == name && v.IsLocal))
        where !service.Mode.IsGlobal || !VolumeNameTemplate.IsTemplate(name)
        from slot in Enumerable.Range(
            1,
            VolumeNameTemplate.IsTemplate(name) ? Math.Clamp(service.Replicas, 0, ServiceSpec.MaxReplicas) : 1
        )
        let volume = VolumeNameTemplate.Expand(name, slot, node: null)
        where store.Current.FindVolume(volume) is not { Homes.Count: > 0 }
        select (name, volume, name == volume && VolumeUse.NeedsVolumePerNode(service));

    private static bool IsUndecided(Snapshot state, string name, bool isPerNode)
    {
        var volume = state.FindVolume(name) ?? new Volume(null, new VolumeSpec(name), []);
        return state.IsLocal(volume)
            && VolumeHomeDecision.FindUndecided(volume, state.FindCopies(name), isPerNode).Count > 0;
    }

    private async Task<List<VolumeDiskUsage>> InspectAsync(
        IReadOnlyList<string> names,
        bool isMeasured,
        CancellationToken ct
    ) =>
        [
            .. (
                await Task.WhenAll(nodeClient.ReadyNodes.Select(node => InspectAsync(node, new(names, isMeasured), ct)))
            ).SelectMany(found => found),
        ];

    private async Task<IEnumerable<VolumeDiskUsage>> InspectAsync(
        Node node,
        NodeCommand.InspectVolumes command,
        CancellationToken ct
    )
    {
        using var timeout = new CancellationTokenSource(command.IsMeasured ? MeasureTimeout : ReportTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            var found = await nodeClient.CallAsync(node.Id, command, linkedCts.Token);
            await store.WaitUntilAsync(
                state => state.Find(node.Id) is not { } stored || HasReported(stored, command.Names, found),
                linkedCts.Token
            );
            return found.Select(usage => usage with { Node = node.Name });
        }
        catch (Exception ex)
            when (ex is NodeOperationException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return [];
        }
    }

    private static bool HasCompleteCopy(Node? node, string volume) =>
        node?.GetVolumeNames().Contains(volume) is true
        && node.FindMarker(volume)?.State
            is null
                or VolumeCopyState.Current
                or VolumeCopyState.Stale
                or VolumeCopyState.Shared;

    private static bool HasReported(Node node, IReadOnlyList<string> names, IReadOnlyList<VolumeDiskUsage> found) =>
        node.GetVolumeNames()
            .Where(volume => names.Any(name => VolumeNameTemplate.Matches(name, volume)))
            .ToHashSet()
            .SetEquals(found.Select(f => f.Name));
}
