using Gantry.Manager.BlobStorage;
using Gantry.Manager.Transport;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Decides which files a deploy brings to one volume, and which mounts see a change (decision 0074). For one use.</summary>
internal sealed class VolumeDeliveryPlanner(MountResolution resolution, VolumeMounts mounts, FileComparer compare)
{
    private readonly ProjectVolumeStatus? _status = resolution.Volumes.GetValueOrDefault(mounts.Volume);

    /// <summary>The mount whose files the volume has, or is about to get.</summary>
    private readonly Mount? _current = ProjectVolumeRules.FindCurrent(
        resolution.State,
        resolution.Stack.Name,
        $"{mounts.Volume}"
    ) ?? resolution.FindDeployed(mounts.Volume);

    private bool IsEmpty => !resolution.Volumes.ContainsKey(mounts.Volume) || _status is { Tree: null, HasData: false };

    private string? DeliveredDigest =>
        IsEmpty ? null
        : _status is null ? _current?.Tree
        : _status.Tree;

    private bool IsRootReplaced => resolution.Rules.Replaced.Contains(mounts.Root);

    /// <summary>Adds the mounts to the resolution, or why the deploy is refused.</summary>
    /// <returns>False if all of the content is replaced. That takes a new volume, so that a rollback returns to this one.</returns>
    public async Task<bool> TryPlanAsync(CancellationToken ct)
    {
        ResolveMounts(next: null, changed: []);
        var previous = resolution.FindTree(DeliveredDigest);
        var sent = new SentFiles(mounts.Root, GetSources(), previous);
        var builder = new VolumeTreeBuilder(mounts, sent, previous, resolution.Rules, IsEmpty);
        var messages = new DeliveryMessages(resolution, mounts, sent, builder);
        if (sent.Files.Count > 0 && builder.Next is { } next && HasSomethingToDeliver(next))
        {
            if (ChangesKind(next))
                return !IsRootReplaced
                    && messages.TryAddKindConflict(
                        mayHaveData: _status is not { HasData: false } || builder.Spared.Count > 0
                    );
            if (!await TryDeliverAsync(builder, messages, ct))
                return false;
        }

        messages.AddUnsent(hasFiles: !IsEmpty);
        return true;
    }

    private List<ProjectSource> GetSources() =>
        [
            .. from part in mounts.Groups
            let source = resolution.FindSource(part.Root)
            where source is not null || !resolution.Request.KeepsFiles || IsEmpty && _current is null
            let mayBeMissing = !IsEmpty || _current is not null || part.Uses.All(use => use.Mount.CreateHostPath)
            where resolution.CheckSource(part.Root, mayBeMissing, mayBePartial: !IsEmpty)
            select IsEmpty ? mounts.AssignOwners(source!) : source!,
        ];

    // The empty ./data of a colleague's checkout must not restart the database.
    private bool HasSomethingToDeliver(ProjectTree next) =>
        IsEmpty || DeliveredDigest is not null || next.Files.Any(file => !file.IsFolder);

    private bool ChangesKind(ProjectTree next)
    {
        var wasFolder = resolution.FindTree(DeliveredDigest)?.Files[0].IsFolder ?? !_status?.IsSingleFile;
        return !IsEmpty && wasFolder == !next.Files[0].IsFolder;
    }

    private async Task<bool> TryDeliverAsync(VolumeTreeBuilder builder, DeliveryMessages messages, CancellationToken ct)
    {
        var (next, delivery) = (builder.Next!, CreateDelivery(builder));
        var isAsDelivered =
            next.ComputeDigest() == DeliveredDigest && delivery is { ReplacedConfig: null, ReplacedData: null };
        var comparison = IsEmpty || isAsDelivered ? new([], [], []) : await CompareAsync(builder, delivery, ct);
        if (builder.ReplacedData.Contains("") && comparison.Replaced.Contains(""))
            return false;

        messages.AddComparison(comparison);
        if (builder.Previous is { } previous)
            resolution.AddTree(previous);
        var digest = resolution.AddTree(next);
        if (digest == _current?.Tree && comparison.Replaced.Count == 0 && IsDeliveredOrUnderWay(digest))
            return true;

        // Data that has not differed must not be replaced if a container changes it meanwhile.
        delivery = delivery with { ReplacedData = OrNull(builder.ReplacedData.Intersect(comparison.Replaced)) };
        List<string> changed = [.. comparison.Changed, .. ListChanges(next)];
        messages.CheckRestart(ResolveMounts((digest, delivery), changed), isNew: IsEmpty);
        messages.AddKeptRestarts(changed);
        return true;
    }

    private static List<string>? OrNull(IEnumerable<string> paths) => paths.ToList() is [_, ..] list ? list : null;

    private IEnumerable<string> ListChanges(ProjectTree next) =>
        resolution.FindTree(_current?.Tree) is { } current ? next.Diff(current).Select(change => change.Path) : [""];

    private bool IsDeliveredOrUnderWay(string digest) =>
        IsEmpty
        || digest == DeliveredDigest
        || (
            _current!.Delivery is { } delivery
            && delivery.Number > _status!.HighestDelivery
            && delivery.RestoreId == _status.RestoreId
        );

    private FileDelivery CreateDelivery(VolumeTreeBuilder builder)
    {
        var earlier = resolution
            .State.GetStoredMounts(resolution.Stack.Name)
            .Where(mount => mount.Source == $"{mounts.Volume}")
            .Select(mount => mount.Delivery?.Number);
        return new((earlier.Append(_status?.HighestDelivery).Max() ?? 0) + 1)
        {
            PreviousTree = builder.Previous is null ? null : DeliveredDigest,
            RestoreId = _status is null ? _current?.Delivery?.RestoreId : _status.RestoreId,
            ReplacedConfig = OrNull(builder.ReplacedConfig),
            ReplacedData = OrNull(builder.ReplacedData),
            KeepsOriginals = builder.KeepsOriginals,
        };
    }

    private async Task<FileComparison> CompareAsync(
        VolumeTreeBuilder builder,
        FileDelivery delivery,
        CancellationToken ct
    )
    {
        if (_status is not null)
            return await compare(new($"{mounts.Volume}", builder.Next!, delivery, builder.Previous), ct);
        resolution.Warn(
            "files_not_compared",
            $"The node of volume {mounts.Volume} does not answer. It compares {mounts.Root} when it returns, and a conflict fails the release then."
        );
        List<string> replaced = [.. builder.ReplacedConfig, .. builder.ReplacedData];
        return new(replaced, replaced, []);
    }

    /// <summary>Resolves the mounts. One that sees no change stays as it is deployed, so its tasks go on.</summary>
    /// <returns>The services that get the new delivery.</returns>
    private List<ServiceSpec> ResolveMounts((string Tree, FileDelivery Delivery)? next, List<string> changed)
    {
        var uses = mounts
            .Uses.Select(use => (use.Service, Declared: use.Mount, Mount: mounts.CreateMount(use.Mount)))
            .ToList();
        foreach (var (service, declared, mount) in uses)
        {
            var kept = FindKept(service, mount);
            resolution.Resolved[(service.Name, declared)] = mount with { Tree = kept?.Tree, Delivery = kept?.Delivery };
        }

        var affected = uses.FindAll(use => changed.Exists(path => ProjectFile.IsVisible(use.Mount.Subpath, path)));
        var remaining = uses.Select(use => FindKept(use.Service, use.Mount))
            .Concat(resolution.Kept.Select(use => use.Mount).Where(mount => mount.Source == $"{mounts.Volume}"));
        // Some mount must name the files of the volume, also if the last one that did is removed.
        if (
            affected.Count == 0
            && (next is not null || !remaining.Any(mount => GetNumber(mount) == GetNumber(_current)))
        )
            affected = uses;
        var (tree, delivery) = next ?? (_current?.Tree!, _current?.Delivery!);
        foreach (var (service, declared, mount) in affected)
            resolution.Resolved[(service.Name, declared)] = mount with { Tree = tree, Delivery = delivery };
        return [.. affected.Select(use => use.Service).Distinct()];
    }

    private static int GetNumber(Mount? mount) => mount?.GetDeliveryNumber() ?? 0;

    // A job that has failed a release still names the files that the volume has left.
    private Mount? FindKept(ServiceSpec service, Mount mount) =>
        resolution
            .Deployed.Find(use =>
                (use.Service, use.Mount.Source, use.Mount.Subpath) == (service.Name, mount.Source, mount.Subpath)
            )
            .Mount
            is { } deployed
        && GetNumber(deployed) < GetNumber(_current)
            ? deployed
            : _current;
}

/// <summary>Asks the nodes that have the volume.</summary>
/// <exception cref="ApiProblemException">A node has failed.</exception>
internal delegate Task<FileComparison> FileComparer(NodeCommand.CompareFiles command, CancellationToken ct);
