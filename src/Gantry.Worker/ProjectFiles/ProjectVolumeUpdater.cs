using Gantry.Model.Ids;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.ProjectFiles;

/// <summary>Merges the files of one mount into its volume, before a task starts. No other task of the stack may start meanwhile.</summary>
internal sealed class ProjectVolumeUpdater(
    ProjectVolume volume,
    string stack,
    Mount mount,
    ProjectTreeCache cache,
    NodeVolumeProvisioner volumes,
    TimeProvider time
)
{
    public List<string> Warnings { get; } = [];

    /// <summary>Whether the volume has not had the delivery of this mount.</summary>
    public static bool IsNeeded(ProjectVolume volume, Mount mount)
    {
        var record = volume.ReadRecord();
        return record.Pending is not null
            || (mount.Tree is { } tree && record.Handled != DeliveryRecord.FormatKey(tree, mount.Delivery));
    }

    /// <param name="users">The containers that ran before this call. Nothing changes while one would see it.</param>
    /// <returns>Null if the task may start.</returns>
    public async Task<StartCheck?> RunAsync(IReadOnlyList<VolumeUser> users, CancellationToken ct)
    {
        // The merge that a crash has interrupted comes first, even if its release was rolled back since.
        if (volume.ReadRecord().Pending is { } pending)
        {
            if (
                await cache.FetchListAsync(stack, pending.Tree, ct) is not null
                && await MergeAsync(pending, await FetchPreviousAsync(ct), users, ct) is { WaitReason: not null } wait
            )
                return wait;
            volume.WriteRecord(volume.ReadRecord() with { Pending = null });
        }

        if (!IsNeeded(volume, mount))
            return null;
        var previous = await FetchPreviousAsync(ct);
        var mode = await BlockingStream.RunAsync(
            Stream.Null,
            _ => SelectMode(isPreviousKnown: previous is not null, ct),
            ct
        );
        return await MergeAsync(new(mount.Tree!, mount.Delivery ?? new(0), mode), previous, users, ct);
    }

    private async Task<ProjectTree?> FetchPreviousAsync(CancellationToken ct) =>
        volume.ReadRecord().Tree is { } tree ? await cache.FetchListAsync(stack, tree, ct) : null;

    private MergeMode SelectMode(bool isPreviousKnown, CancellationToken ct)
    {
        var (record, delivery) = (volume.ReadRecord(), mount.Delivery ?? new(0));
        if (record.Tree is null && !volume.GetStatus(ct).HasData)
            return MergeMode.Fill;
        if (delivery.Number <= record.HighestDelivery)
            return isPreviousKnown && record.HighestDelivery > 0 ? MergeMode.Rollback : MergeMode.CatchUp;
        var wasCompared =
            (record.RestoreId is null || record.RestoreId == delivery.RestoreId)
            && (record.Tree is not null || delivery.PreviousTree is null);
        return wasCompared ? MergeMode.Deploy : MergeMode.CatchUp;
    }

    private async Task<StartCheck?> MergeAsync(
        MergeRequest request,
        ProjectTree? previous,
        IReadOnlyList<VolumeUser> users,
        CancellationToken ct
    )
    {
        var source = await cache.EnsureAsync(stack, mount with { Tree = request.Tree }, ct);
        var next = await cache.FetchListAsync(stack, request.Tree, ct)
            ?? throw new IOException(
                $"The manager does not send the files of {mount.ProjectPath}. Deploy the stack again from its folder."
            );
        var isSingleFile = !next.Files[0].IsFolder;
        using var files = new VolumeFiles(volume, isSingleFile);
        using var undone = await OpenUndoneAsync(request, isSingleFile, ct);
        var merge = await BlockingStream.RunAsync(
            Stream.Null,
            _ => new TreeMerge(previous, next, files, request.Delivery, request.Mode, undone),
            ct
        );
        if (IsLeftToOthers(merge))
            return null;
        if (merge.Conflicts.Count > 0 && request.Mode != MergeMode.Rollback)
            return Decline(request, merge);

        if (users.Where(user => merge.Changes(user.Subpath)).ToList() is [_, ..] affected)
            return new(
                $"Waiting for {string.Join(", ", affected.Select(user => user.Name).Distinct())} to stop: {mount.ProjectPath} gets new files."
            )
            {
                AwaitedTasks = [.. affected.Select(user => user.Task).OfType<TaskId>().Distinct()],
            };
        return
            await volumes.Transfers.TryRunAsync(mount.Source!, () =>
                ApplyAsync(request, merge, (files, undone), (next, source), ct)
            )
                is { } problem
            ? new($"{mount.ProjectPath} cannot get its files yet. {problem}")
            : null;
    }

    // A database that starts must not wait or fail for the files of another service.
    private bool IsLeftToOthers(TreeMerge merge) =>
        volume.ReadRecord() is { Tree: not null, Pending: null }
        && merge.Steps.Count + merge.Conflicts.Count > 0
        && !merge.Changes(mount.Subpath)
        && !merge.Conflicts.Exists(conflict => ProjectFile.IsVisible(mount.Subpath, conflict.Path));

    private StartCheck? Decline(MergeRequest request, TreeMerge merge)
    {
        var message =
            $"{mount.ProjectPath} does not get the files of this revision, because volume {mount.Source} has changed since the deploy: "
            + $"{FormatPaths(merge.Conflicts.Select(conflict => conflict.Path))}. Deploy again to choose which side is right.";
        if (request.Mode != MergeMode.CatchUp)
            return new() { Failure = message };
        volume.WriteRecord(MarkHandled(request));
        Warnings.Add(message);
        return null;
    }

    /// <returns>What the deploys that this merge rolls back have set aside; null if nothing.</returns>
    private SetAsideRecord? FindUndone(MergeRequest request) =>
        request.Mode == MergeMode.Rollback
        && volume.ReadRecord().SetAside is { } last
        && last.Delivery > request.Delivery.Number
            ? last
            : null;

    // The files would not fit the code of an even earlier revision.
    private async Task<SetAsideFiles?> OpenUndoneAsync(MergeRequest request, bool isSingleFile, CancellationToken ct)
    {
        if (FindUndone(request) is not { } undone || undone.Tree != request.Tree)
            return null;
        if (await volumes.FindAsync(undone.Volume, ct) is not { } kept)
            return null;

        var isInUse = (await volumes.ListRunningUsersAsync(kept.Name, ct)).Any();
        return isInUse ? null : new(kept.Name, VolumeFolder.GetPlain(kept), isSingleFile);
    }

    private async Task ApplyAsync(
        MergeRequest request,
        TreeMerge merge,
        (VolumeFiles Files, SetAsideFiles? Undone) target,
        (ProjectTree Tree, string Path) source,
        CancellationToken ct
    )
    {
        var (files, undone) = target;
        var undoneRecord = FindUndone(request);
        try
        {
            await BlockingStream.RunAsync(Stream.Null, _ => files.Prepare(merge.Steps, source.Path), ct);
            using var kept = await CreateKeptCopyAsync(merge, !source.Tree.Files[0].IsFolder, ct);
            await BlockingStream.RunAsync(
                Stream.Null,
                _ =>
                {
                    volume.WriteRecord(MarkPending(request, kept));
                    files.Apply(merge.Steps, kept?.Files, undone?.Files);
                    volume.WriteRecord(MarkMerged(request, source.Tree));
                },
                ct
            );
        }
        finally
        {
            files.RemoveDraft();
        }

        if (merge.Conflicts.Count > 0)
            Warnings.Add(
                $"The rollback leaves what may be data: {FormatPaths(merge.Conflicts.Select(conflict => conflict.Path))}."
            );
        if (undoneRecord is not null)
            await FinishUndoAsync(undoneRecord.Volume, undone, merge, ct);
    }

    private async Task FinishUndoAsync(string kept, SetAsideFiles? undone, TreeMerge merge, CancellationToken ct)
    {
        if (undone is null)
        {
            Warnings.Add(
                $"The rollback does not bring back what a deploy had replaced in {mount.GetProjectRoot()}. That was moved to volume {kept}."
            );
            return;
        }

        if (merge.NotBroughtBack.Count > 0)
        {
            Warnings.Add(
                $"The rollback does not bring back {FormatPaths(merge.NotBroughtBack)}, because a container has written there since the deploy replaced it. "
                    + $"Both are kept. To read the earlier content: gantry volume backup {kept} earlier.tar"
            );
            return;
        }

        // Only empty folders are left in it, so it does no harm if it stays.
        Warnings.Add($"The rollback has brought back the replaced content of {FormatPaths(undone.ReadPaths())}.");
        await volumes.Transfers.TryRunAsync(kept, () => volumes.RemoveUnusedAsync(kept, ct));
        volumes.RequestReport();
    }

    private async Task<SetAsideFiles?> CreateKeptCopyAsync(TreeMerge merge, bool isSingleFile, CancellationToken ct)
    {
        var paths = merge
            .Steps.Where(step => step.Action == MergeAction.SetAside)
            .Select(step => step.File.Path)
            .ToList();
        if (paths.Count == 0)
            return null;

        var aside = await new StaleCopyPreserver(volumes, time).CreateAsideAsync(
            mount.Source!,
            stack,
            lineage: null,
            ct
        );
        volumes.Markers.Write(aside, marker => marker! with { IsPartial = !isSingleFile });
        volumes.RequestReport();
        Warnings.Add(
            $"The replaced content of {FormatPaths(paths)} is kept in volume {aside.Name}, until you remove that."
        );

        var kept = new SetAsideFiles(aside.Name, VolumeFolder.GetPlain(aside), isSingleFile);
        kept.WritePaths(paths);
        return kept;
    }

    private DeliveryRecord MarkPending(MergeRequest request, SetAsideFiles? kept)
    {
        var record = volume.ReadRecord() with { Pending = request };
        if (kept is null || request.Mode != MergeMode.Deploy)
            return record;

        // After a crash, the files are spread over two kept copies.
        var isResumed = record.SetAside?.Delivery == request.Delivery.Number;
        return record with
        {
            SetAside = isResumed
                ? record.SetAside! with
                {
                    Tree = null,
                }
                : new(kept.Name, request.Delivery.Number, record.Tree),
        };
    }

    private DeliveryRecord MarkMerged(MergeRequest request, ProjectTree tree)
    {
        var checksum = ContentChecksum.FromTree(tree);
        var record = MarkHandled(request);
        return record with
        {
            Tree = request.Tree,
            Checksum = checksum.Value,
            Size = checksum.Size,
            SetAside = FindUndone(request) is null ? record.SetAside : null,
        };
    }

    private DeliveryRecord MarkHandled(MergeRequest request)
    {
        var record = volume.ReadRecord();
        return record with
        {
            Handled = DeliveryRecord.FormatKey(request.Tree, request.Delivery),
            HighestDelivery = Math.Max(record.HighestDelivery, request.Delivery.Number),
            Pending = null,
        };
    }

    private string FormatPaths(IEnumerable<string> entries) =>
        ProjectPath.FormatList([.. entries.Select(entry => ProjectPath.Join(mount.GetProjectRoot(), entry))]);
}

/// <summary>A mount of a running container.</summary>
/// <param name="Task">Null if the container is not Gantry's.</param>
internal sealed record VolumeUser(string Name, TaskId? Task, string? Subpath);
