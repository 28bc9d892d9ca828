using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Adds the conflicts, warnings and notes about one volume to a resolution.</summary>
internal sealed class DeliveryMessages(
    MountResolution resolution,
    VolumeMounts mounts,
    SentFiles sent,
    VolumeTreeBuilder builder
)
{
    /// <summary>For a source that was a folder and is a file now, or the reverse.</summary>
    public bool TryAddKindConflict(bool mayHaveData)
    {
        if (mayHaveData)
            AddConflict(
                "",
                $"{mounts.Root} is a file on one side and a folder on the other, and volume {mounts.Volume} may have data.",
                FileAnswer.Data,
                FileAnswer.Replace
            );
        return mayHaveData;
    }

    public void AddComparison(FileComparison comparison)
    {
        var conflicts = comparison.Conflicts.Distinct().ToLookup(conflict => conflict.Kind, conflict => conflict.Path);
        foreach (var path in conflicts[MergeConflictKind.BothChanged])
            AddConflict(
                path,
                builder.Previous is null
                    ? $"{Format(path)} differs between the project and volume {mounts.Volume}, and it is unknown which has changed."
                    : $"Both the project and a container have changed {Format(path)}.",
                FileAnswer.Data,
                FileAnswer.Replace
            );
        foreach (var path in conflicts[MergeConflictKind.HasJournal])
            AddConflict(
                path,
                $"The project has changed {Format(path)}, which is a database with a journal beside it in volume {mounts.Volume}.",
                FileAnswer.Data,
                FileAnswer.Replace
            );
        foreach (var paths in conflicts[MergeConflictKind.Untracked].GroupBy(builder.GetDataSet))
            AddConflict(
                paths.Key,
                $"The project has other content than volume {mounts.Volume} in {mounts.FormatPaths(paths)}, which git does not track. It may be data, and two copies of data must not be mixed.",
                FileAnswer.Config,
                FileAnswer.Data,
                FileAnswer.Replace
            );

        resolution.NoteKeptOwners(mounts.Root, sent.Files.FindAll(file => file.IsTracked), builder.Next!.Files);
        if (comparison.Replaced.Count > 0)
            resolution.Note(
                "files_replaced",
                $"This deploy replaces {mounts.FormatPaths(comparison.Replaced)}. The node keeps the old content in another volume."
            );
        var idle = builder
            .ReplacedConfig.Concat(builder.ReplacedData)
            .Where(path => !comparison.Changed.Any(changed => ProjectFile.Contains(path, changed)))
            .ToList();
        if (idle.Count > 0 && builder.Previous is not null)
            resolution.Note(
                "nothing_replaced",
                $"--replace-files finds no conflict in {mounts.FormatPaths(idle)}. What containers have written there stays."
            );
    }

    /// <summary>Says what the project has and the volume does not get, and the reverse.</summary>
    public void AddUnsent(bool hasFiles)
    {
        var omitted = sent.Omitted.ToLookup(entry => resolution.Rules.FindKind(Format(entry.Key)));
        foreach (var (path, reason) in omitted[FileAnswer.Config])
            resolution.Problems.Add($"Cannot send {Format(path)}, which is configuration. {reason}");
        foreach (var (path, reason) in omitted[null])
            AddConflict(
                path,
                $"{Format(path)} cannot be compared with volume {mounts.Volume}, because its source cannot be sent. {reason}",
                FileAnswer.Data
            );

        if (builder.Withheld.Concat(omitted[FileAnswer.Data].Select(entry => entry.Key)).ToList() is [_, ..] withheld)
            resolution.Note(
                WarningGroup.Status,
                $"Not sent, because it was declared data: {mounts.FormatPaths(withheld)}."
            );
        if (builder.Spared is [var first, ..])
            (sent.IsFromGit ? resolution.Notes : resolution.Warnings).Add(
                new(
                    "files_spared",
                    [
                        $"The project lacks {mounts.FormatPaths(builder.Spared)}. A deploy removes only files that git tracks. If they are no data, add {new FileAnswer(FileAnswer.Config, Format(builder.GetDataSet(first))).ToOption()}.",
                    ]
                )
            );
        if (
            hasFiles
            && builder.Previous is not null
            && sent.Files.Count == 0
            && resolution.FindSource(mounts.Root) is { Problem: null }
        )
            resolution.Warn("mount_missing", $"{mounts.Root} does not exist. Volume {mounts.Volume} keeps its files.");
    }

    /// <param name="services">Those that see a changed file.</param>
    public void CheckRestart(List<ServiceSpec> services, bool isNew)
    {
        var (state, stack) = (resolution.State, resolution.Stack.Name);
        if (isNew && resolution.FindDeployed(mounts.Volume) is null)
            return;
        var users = state.GetServices(stack).IntersectBy(services.Select(spec => spec.Name), service => service.Name);
        if (DisruptionBudget.IsExceededBy(state, users.SelectMany(service => state.GetTasks(service.Id))))
            resolution.Problems.Add(
                $"All members of a clustered store would stop at the same time to get the new files of {mounts.Root}. Mount it with :ro everywhere, or run 'gantry stack stop {stack}' first."
            );
        else if (services.Count > 1 && services.Find(service => service is { Mode.IsJob: true, Cron: null }) is { } job)
            resolution.Warn(
                "mount_restart",
                $"The services that see the changed files of {mounts.Root} are down while job {job.Name} runs. To keep them running, mount it with :ro everywhere."
            );
        else if (services.Exists(service => service.Replicas > 1))
            resolution.Warn(
                "mount_restart",
                $"All tasks that see the changed files of {mounts.Root} stop at the same time. For a rolling update, mount it with :ro everywhere."
            );
    }

    /// <summary>Names the services that the deploy leaves out, but whose tasks stop for these changed files.</summary>
    public void AddKeptRestarts(List<string> changed)
    {
        var others = resolution
            .Kept.Where(use =>
                use.Mount.Source == $"{mounts.Volume}"
                && changed.Exists(path => ProjectFile.IsVisible(use.Mount.Subpath, path))
            )
            .Select(use => use.Service)
            .Distinct();
        if (string.Join(", ", others) is [_, ..] names)
            resolution.Warn(
                "mount_restart",
                $"These services share {mounts.Root}, so they also restart with its changed files: {names}."
            );
    }

    private void AddConflict(string entry, string message, params string[] kinds) =>
        resolution.Conflicts.Add(
            new(message, [.. kinds.Select(kind => new FileAnswer(kind, Format(entry))).Where(resolution.Rules.Allows)])
        );

    private string Format(string entry) => ProjectPath.Join(mounts.Root, entry);
}
