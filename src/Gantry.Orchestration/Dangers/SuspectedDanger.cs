using Gantry.Model.Api;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Dangers;

/// <summary>A danger that the state shows. It may depend on what is in the volume, which only its nodes know. Pure.</summary>
internal sealed record SuspectedDanger(string Kind, string Subject, string Message)
{
    /// <summary>It is no danger if the nodes say that the volume is empty.</summary>
    public bool NeedsData { get; init; }

    /// <summary>It is a danger only if a node finds a database in this folder of the volume, such as <c>/</c>.</summary>
    public string? NeedsDatabaseIn { get; init; }

    /// <summary>It is no danger if a node finds a database in a folder that this accepts, such as <c>18/docker</c>.</summary>
    public Predicate<string>? IsNewFolder { get; init; }

    /// <summary>It is a danger only if the nodes confirm that this change is one.</summary>
    public StorageChange? Change { get; init; }

    /// <summary>It is a danger only if a node finds a SQLite database with a write-ahead log at this host path.</summary>
    public bool NeedsWriteAheadLog { get; init; }

    public bool NeedsInspection => NeedsData || NeedsDatabaseIn is not null || Change is not null || NeedsWriteAheadLog;

    /// <summary>Identifies the copies that the danger is about; null if it is about the current data.</summary>
    public string? CopyId { get; init; }

    /// <param name="contents">What the nodes have answered.</param>
    public bool IsConfirmed(Snapshot state, IReadOnlyList<VolumeDiskUsage> contents)
    {
        if (Change is { } change)
            return change.IsDanger(contents);

        var answers = contents.Where(copy => VolumeNameTemplate.Matches(Subject, copy.Name)).ToList();
        if (NeedsWriteAheadLog)
            return answers.Exists(file => file.HasWriteAheadLog);

        var databases = answers.SelectMany(copy => copy.DatabaseFolders ?? []).ToList();
        if (NeedsDatabaseIn is { } folder)
            return databases.Exists(path => path.StartsWith(folder, StringComparison.Ordinal))
                && !databases.Exists(path => IsNewFolder?.Invoke(path.Trim('/')) is true);

        // A copy that could not be measured may have data.
        var isEmpty =
            answers.Count > 0
            && answers.TrueForAll(copy =>
                copy.Bytes == 0 || copy.HasFiles is false || copy.Project is { HasData: false }
            )
            && state.FindCopies(Subject).TrueForAll(copy => answers.Exists(answer => answer.Node == copy.Node.Name));
        return !(NeedsData && isEmpty);
    }

    public Danger ToDanger(Snapshot state)
    {
        var data = CopyId ?? string.Join(' ', GetLineages(state).Order(StringComparer.Ordinal));
        return new Danger(Kind, Subject, Danger.FormatName(Kind, Subject, data), Message);
    }

    // The volume of a removed stack has no record.
    private IEnumerable<string> GetLineages(Snapshot state) =>
        state.FindVolume(Subject) is { Homes: [_, ..] homes }
            ? homes.Select(home => home.Lineage ?? $"{home.Node}/{home.Generation}")
            : state
                .FindCopies(Subject)
                .Where(copy => copy.IsUsable)
                .Select(copy => copy.Marker?.Lineage ?? $"{copy.Node.Id}/{copy.Generation}");
}
