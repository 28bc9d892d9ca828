using Gantry.Model.Volumes;

namespace Gantry.Model.Api;

/// <summary>A stale, kept or standby copy of a volume. No task uses it.</summary>
/// <param name="Name">The name of the volume that has it on its node.</param>
/// <param name="Node">The name of that node.</param>
public sealed record VolumeCopyItem(DataCopyKind Kind, string Name, string Node)
{
    /// <summary>When it was last synced or set aside; null if that is unknown.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Null until it has been measured.</summary>
    public long? Bytes { get; init; }

    /// <summary>The current data does not come from it, so it may have writes that exist nowhere else.</summary>
    public bool IsOtherLineage { get; init; }

    /// <summary>The earliest time at which Gantry deletes it; null if only a user does.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Why it cannot become the current data; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>Returns what is known of it, for display: for example <c>1.2 GB</c> and <c>until 2027-01-09</c>.</summary>
    public IEnumerable<string> Describe()
    {
        if (Bytes is { } bytes)
            yield return ByteSizeFormatter.Format(bytes);
        if (IsOtherLineage)
            yield return "other lineage";
        if (ExpiresAt is { } at)
            yield return $"until {at:yyyy-MM-dd}";
    }

    /// <summary>Returns the command that makes it the current data of the volume.</summary>
    public string FormatUseCommand(string volume) =>
        $"gantry volume use {volume} {(Name == volume ? "" : $"--copy {Name} ")}--node {Node}";
}
