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
        using var files = new VolumeFiles(volume, !next.Files[0].IsFolder);
        var merge = await BlockingStream.RunAsync(
            Stream.Null,
            _ => new TreeMerge(previous, next, files, request.Delivery, request.Mode),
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
                ApplyAsync(request, merge, files, (next, source), ct)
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

    private async Task ApplyAsync(
        MergeRequest request,
        TreeMerge merge,
        VolumeFiles files,
        (ProjectTree Tree, string Path) source,
        CancellationToken ct
    )
    {
        try
        {
            await BlockingStream.RunAsync(Stream.Null, _ => files.Prepare(merge.Steps, source.Path), ct);
            using var kept = await CreateKeptVolumeAsync(merge, ct);
            await BlockingStream.RunAsync(
                Stream.Null,
                _ =>
                {
                    volume.WriteRecord(volume.ReadRecord() with { Pending = request });
                    files.Apply(merge.Steps, kept is null ? null : new FolderWriter(kept));
                    var checksum = ContentChecksum.FromTree(source.Tree);
                    volume.WriteRecord(
                        MarkHandled(request) with
                        {
                            Tree = request.Tree,
                            Checksum = checksum.Value,
                            Size = checksum.Size,
                        }
                    );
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
    }

    private async Task<FolderHandle?> CreateKeptVolumeAsync(TreeMerge merge, CancellationToken ct)
    {
        if (merge.Steps.FindAll(step => step.Action == MergeAction.SetAside) is not [_, ..] steps)
            return null;
        var kept = await new StaleCopyPreserver(volumes, time).CreateAsideAsync(
            mount.Source!,
            stack,
            lineage: null,
            ct
        );
        volumes.RequestReport();
        Warnings.Add(
            $"The replaced content of {FormatPaths(steps.Select(step => step.File.Path))} is kept in volume {kept.Name}, until you remove that."
        );
        return VolumeFolder.GetPlain(kept).OpenData();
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
