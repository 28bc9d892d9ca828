using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Reconcile.Stacks;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Planning;

/// <summary>Lists the differences of a stack between two states of the cluster. Pure.</summary>
internal static class StackStateDiffBuilder
{
    /// <param name="removesVolumes">The change removes the stack together with its volumes.</param>
    public static StackChangePlan Build(string stack, Snapshot before, Snapshot after, bool removesVolumes)
    {
        var names = before
            .GetServices(stack)
            .Concat(after.GetServices(stack))
            .Select(s => s.Name)
            .Distinct()
            .Order(StringComparer.Ordinal);
        return CreateEmpty(stack, before) with
        {
            Services =
            [
                .. names
                    .Select(n => DiffService(before, after, before.FindService(stack, n), after.FindService(stack, n)))
                    .OfType<PlannedServiceChange>()
                    .Select(c => c with { MissingImage = FindMissingImage(after, stack, c) }),
            ],
            RemovedEndpoints = RemovedEndpointFinder.Find(stack, before, after) is [_, ..] removed ? removed : null,
            ChangesVariables = !removesVolumes && GetVersion(before) != GetVersion(after),
            Networks = DiffNetworks(stack, before, after),
            Volumes = DiffVolumes(stack, before, after, removesVolumes),
        };

        int GetVersion(Snapshot state) => state.FindByName<StackEnvironment>(stack)?.Version ?? 0;
    }

    /// <summary>A plan without changes.</summary>
    public static StackChangePlan CreateEmpty(string stack, Snapshot before) =>
        new(stack, before.FindStack(stack)?.Revision ?? 0, [], [], [])
        {
            FromTag = before.FindStack(stack) is { } existing ? StackETag.Compute(existing) : null,
        };

    private static ImageMissingOnNodes? FindMissingImage(Snapshot after, string stack, PlannedServiceChange change)
    {
        if (after.FindService(stack, change.Service) is not { } service)
            return null;
        var image = ImageLocality.GetImage(after, service);
        if (after.Images.Select(i => i.Find(image)).OfType<NodeImage>().FirstOrDefault() is not { } known)
            return null;
        var missing = change
            .Tasks.Select(t => t.Node)
            .OfType<string>()
            .Distinct()
            .Where(n =>
                after.FindNode(n) is { } node
                && after.FindImageInventory(node.Id) is { } images
                && images.Find(image) is null
            )
            .Order(StringComparer.Ordinal)
            .ToList();
        return missing.Count > 0 ? new ImageMissingOnNodes(service.Container.Image, known.Bytes, missing) : null;
    }

    private static PlannedServiceChange? DiffService(Snapshot before, Snapshot after, Service? old, Service? next)
    {
        if ((next ?? old) is not { } either)
            return null;
        // An earlier release has removed it.
        if (old is { IsRemoved: true, AwaitsSuccessors: true } && next is not { IsRemoved: false })
            return null;
        var tasks = PlannedTaskChangeFinder.Find(before, old?.Id, after, next?.Id);
        var previous = old is { IsRemoved: false } ? old : null;
        var updated = next is { IsRemoved: false } ? next : null;
        return (previous, updated) switch
        {
            (null, null) => new PlannedServiceChange(
                either.Name,
                tasks.Count > 0 ? PlannedChangeType.Remove : PlannedChangeType.None,
                [],
                tasks
            ),
            (null, _) => new PlannedServiceChange(either.Name, PlannedChangeType.Create, [], tasks),
            (_, null) => new PlannedServiceChange(
                either.Name,
                PlannedChangeType.Remove,
                [.. DescribeHandovers(before, previous!, after)],
                tasks
            ),
            var (one, other) => ClassifyChange(
                one,
                other,
                [
                    .. GetReasons(one, other),
                    .. DescribeHandovers(before, one, after),
                    .. DescribeBackup(before, one, after),
                    .. DescribeInterruption(one, other),
                ],
                tasks
            ),
        };
    }

    // Otherwise the old task stops only once the new one is prepared, and slot by slot.
    private static IEnumerable<string> DescribeHandovers(Snapshot before, Service old, Snapshot after) =>
        ExclusiveResourceHandover.DescribeHandovers(before, old, after).Select(move => $"old tasks stop first: {move}");

    private static IEnumerable<string> DescribeBackup(Snapshot before, Service old, Snapshot after)
    {
        var revision = after.FindNewestRevision(old.Stack);
        if (revision is null || revision.Number == before.FindStack(old.Stack)?.Revision)
            return [];

        var waiting = revision with { Services = [.. revision.Services.Where(spec => spec.Name == old.Name)] };
        return UpgradeBackupGate.FindUpgrades(before, waiting).Any() ? ["its data is backed up first"] : [];
    }

    private static IEnumerable<string> DescribeInterruption(Service old, Service next) =>
        old.Revision != next.Revision
        && !next.Spec.Mode.IsJob
        && old is { IsStopped: false, WantedReplicas: > 0 }
        && StartFirstPolicy.GetStopFirstReason(next) is { } reason
            ? [$"its old task stops before the new one starts: {reason}"]
            : [];

    private static PlannedServiceChange ClassifyChange(
        Service old,
        Service next,
        List<string> reasons,
        IReadOnlyList<PlannedTaskChange> tasks
    )
    {
        if (old.Revision != next.Revision)
            return new PlannedServiceChange(next.Name, PlannedChangeType.Replace, reasons, tasks);
        var kind = reasons.Count > 0 || tasks.Count > 0 ? PlannedChangeType.Update : PlannedChangeType.None;
        return new PlannedServiceChange(next.Name, kind, reasons, tasks);
    }

    private static IEnumerable<string> GetReasons(Service old, Service next)
    {
        foreach (var reason in SpecDiffBuilder.Diff(old, next))
            yield return reason;
        if (old.Generation != next.Generation)
            yield return "restart requested";
        if (old.IsStopped != next.IsStopped)
            yield return next.IsStopped ? "stopped" : "started";
        if (old.IsHalted && !next.IsHalted)
            yield return $"the stopped update is retried ({old.HaltReason})";
    }

    private static List<PlannedResourceChange> DiffNetworks(string stack, Snapshot before, Snapshot after)
    {
        var old = FindCurrentRevision(before, stack)?.Networks ?? [];
        var next = FindCurrentRevision(after, stack)?.Networks ?? [];
        var changes = DiffResources(
            old,
            next,
            n => n.Name,
            n => n.External,
            IsSameNetwork,
            gone =>
                FindNetworkUsers(after, gone) is { Count: > 0 } users
                    ? (
                        PlannedChangeType.None,
                        $"kept as long as {string.Join(", ", users)} {(users.Count == 1 ? "uses" : "use")} it"
                    )
                    : (PlannedChangeType.Remove, null)
        );
        var drifted = next.Select(n => (n.Name, Drift: NetworkAndVolumeDriftDetector.Detect(before, n)))
            .Where(n => n.Drift.Count > 0)
            .ToDictionary();
        return [.. changes.Select(c => WithDrift(c, before, drifted))];
    }

    private static List<string> FindNetworkUsers(Snapshot state, string network) =>
        [
            .. state
                .Services.Where(s => !s.IsRemoved && s.Container.Networks.Any(n => n.Network == network))
                .Select(s => s.FullName)
                .Order(StringComparer.Ordinal),
        ];

    private static List<PlannedResourceChange> DiffVolumes(
        string stack,
        Snapshot before,
        Snapshot after,
        bool removesVolumes
    )
    {
        var old = FindCurrentRevision(before, stack)?.Volumes ?? [];
        var next = FindCurrentRevision(after, stack)?.Volumes ?? [];

        // A volume that no file names any more keeps its data: it is only deleted when the stack is removed with its
        // volumes.
        var changes = DiffResources(
            old,
            next,
            v => v.Name,
            v => v.External,
            IsSameVolume,
            name =>
                removesVolumes && !ProjectVolumeName.HoldsFolder(name)
                    ? (PlannedChangeType.Remove, "its data is deleted")
                    : (PlannedChangeType.None, "kept with its data")
        );
        var drifted = next.Select(v => (v.Name, Drift: NetworkAndVolumeDriftDetector.Detect(before, v)))
            .Where(v => v.Drift.Count > 0)
            .ToDictionary();
        return
        [
            .. changes
                .SelectMany(c => ExpandSlots(c, before, after))
                .Select(c => DescribeData(c, before, after) ?? AsFound(WithDrift(c, before, drifted), before, after))
                .UnionBy(removesVolumes ? ListDeletedVolumes(stack, before) : [], c => c.Name),
        ];
    }

    // Also those that the file does not name: anonymous ones, those of earlier revisions, and copies.
    private static IEnumerable<PlannedResourceChange> ListDeletedVolumes(string stack, Snapshot before) =>
        from volume in before.GetVolumes(stack)
        where !ProjectVolumeName.HoldsFolder(volume.Name)
        from deleted in before.FindRenamedCopies(volume).Prepend(volume)
        where deleted.Nodes.Count > 0
        select new PlannedResourceChange(deleted.Name, PlannedChangeType.Remove, "its data is deleted");

    private static IEnumerable<PlannedResourceChange> ExpandSlots(
        PlannedResourceChange change,
        Snapshot before,
        Snapshot after
    ) =>
        !VolumeNameTemplate.IsTemplate(change.Name)
            ? [change]
            : from name in before.Volumes.Concat(after.Volumes).Select(v => v.Name).Distinct()
            where name != change.Name && VolumeNameTemplate.Matches(change.Name, name)
            orderby name.Length, name
            select change with
            {
                Name = name,
                Kind = before.FindVolume(name) is null ? PlannedChangeType.Create : change.Kind,
            };

    /// <returns>Null unless the volume gets data that exists already, or its data is in doubt.</returns>
    private static PlannedResourceChange? DescribeData(PlannedResourceChange change, Snapshot before, Snapshot after)
    {
        if (after.FindVolume(change.Name) is not { } volume)
            return null;
        if (VolumeProblem.Find(after, volume) is { } problem)
            return new PlannedResourceChange(change.Name, PlannedChangeType.None, problem.Reason)
            {
                Candidates = problem.Candidates,
            };
        if (FindGlobalNodes(after, change.Name) is not null)
            return null;
        var known =
            before.FindVolume(change.Name) is { } old && (old.Stack is not null || old.Spec.External) ? old.Homes : [];
        var found = volume
            .Homes.Where(home => home.State != VolumeHomeState.New && known.All(k => k.Node != home.Node))
            .Select(home => after.Find(home.Node))
            .OfType<Node>()
            .ToList();
        return found.Count == 0
            ? null
            : new PlannedResourceChange(change.Name, PlannedChangeType.None, DescribeExisting(volume, found, before));
    }

    private static string DescribeExisting(Volume volume, List<Node> found, Snapshot before)
    {
        var foreign = found.Exists(node => node.ForeignVolumes.Contains(volume.Name))
            ? ", which was not created by Gantry and is never removed"
            : "";
        var drift = NetworkAndVolumeDriftDetector.Detect(before, volume.Spec) is { Count: > 0 } differences
            ? $"; it {NetworkAndVolumeDriftDetector.DescribeDrift(before, differences)}"
            : "";
        return $"uses the existing volume on {string.Join(", ", found.Select(n => n.Name).Order(StringComparer.Ordinal))}{foreign}{drift}";
    }

    private static PlannedResourceChange WithDrift(
        PlannedResourceChange change,
        Snapshot before,
        Dictionary<string, IReadOnlyDictionary<NodeId, string>> drifted
    ) =>
        drifted.GetValueOrDefault(change.Name) is { } drift
            ? new PlannedResourceChange(
                change.Name,
                PlannedChangeType.None,
                NetworkAndVolumeDriftDetector.DescribeDrift(before, drift)
            )
            : change;

    /// <summary>
    /// Adjusts the change for volumes that exist already and were not created by the cluster: Gantry neither creates
    /// nor removes them.
    /// </summary>
    private static PlannedResourceChange AsFound(PlannedResourceChange change, Snapshot before, Snapshot after)
    {
        // Volumes of a removed stack are deleted from the store with it.
        var homes = FindGlobalNodes(after, change.Name)
            ?? (after.FindVolume(change.Name) ?? before.FindVolume(change.Name))?.Nodes
            ?? [];
        var finders = homes
            .Select(after.Find)
            .OfType<Node>()
            .Where(n => n.ForeignVolumes.Contains(change.Name))
            .Select(n => n.Name)
            .ToList();
        if (finders.Count == 0)
            return change;
        var found =
            $"exists on {string.Join(", ", finders.Order(StringComparer.Ordinal))} and was not created by Gantry";
        var isElsewhere = finders.Count < homes.Count;
        return change switch
        {
            { Kind: PlannedChangeType.Remove } => new PlannedResourceChange(
                change.Name,
                isElsewhere ? change.Kind : PlannedChangeType.None,
                $"{found}: kept with its data"
            ),
            { Note: null } => new PlannedResourceChange(
                change.Name,
                isElsewhere ? change.Kind : PlannedChangeType.None,
                $"{found}: used as it is, never removed"
            ),
            _ => change,
        };
    }

    /// <summary>
    /// Volume copies do not affect the placement of a global service: it uses the copies on the nodes where it runs.
    /// </summary>
    /// <returns>Null unless only global services mount the volume.</returns>
    private static IReadOnlyList<NodeId>? FindGlobalNodes(Snapshot state, string volume) =>
        state.FindUses(volume) is [_, ..] uses && uses.TrueForAll(use => use.IsGlobal)
            ?
            [
                .. uses.SelectMany(use => state.GetSlots(use.Service))
                    .Select(slot => slot.Node)
                    .OfType<NodeId>()
                    .Distinct(),
            ]
            : null;

    private static StackRevision? FindCurrentRevision(Snapshot state, string stack) =>
        state.FindStack(stack) is { } found ? state.FindStackRevision(stack, found.AppliedRevision) : null;

    private static bool IsSameNetwork(NetworkSpec one, NetworkSpec other) =>
        JsonWithoutDefaults.Write(one) == JsonWithoutDefaults.Write(other);

    private static bool IsSameVolume(VolumeSpec one, VolumeSpec other) =>
        JsonWithoutDefaults.Write(one) == JsonWithoutDefaults.Write(other);

    private static IEnumerable<PlannedResourceChange> DiffResources<T>(
        IReadOnlyList<T> old,
        IReadOnlyList<T> next,
        Func<T, string> getName,
        Func<T, bool> isExternal,
        Func<T, T, bool> isSame,
        Func<string, (PlannedChangeType Kind, string? Note)> whenGone
    )
    {
        var before = old.ToDictionary(getName);
        foreach (var resource in next.OrderBy(getName, StringComparer.Ordinal))
        {
            var name = getName(resource);
            before.Remove(name, out var known);
            if (isExternal(resource))
                yield return new PlannedResourceChange(
                    name,
                    PlannedChangeType.None,
                    "external: must exist, used as it is"
                );
            else if (known is null)
                yield return new PlannedResourceChange(name, PlannedChangeType.Create);
            else
                yield return new PlannedResourceChange(
                    name,
                    isSame(known, resource) ? PlannedChangeType.None : PlannedChangeType.Update
                );
        }

        foreach (var (name, removed) in before.OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            var (kind, note) = isExternal(removed) ? (PlannedChangeType.None, "external: kept") : whenGone(name);
            yield return new PlannedResourceChange(name, kind, note);
        }
    }
}
