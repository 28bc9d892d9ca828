namespace Gantry.Model.Api;

/// <summary>A copy of a volume that no task uses: it is stale, or was set aside under another name.</summary>
/// <param name="Node">The name of the node that has it.</param>
/// <param name="Bytes">Null until it has been measured.</param>
/// <param name="IsOtherLineage">The current data does not come from it, so it may have writes that exist nowhere else.</param>
/// <param name="ExpiresAt">The earliest time at which Gantry deletes it; null if only a user does.</param>
public sealed record KeptCopyItem(string Node, long? Bytes, bool IsOtherLineage, DateTimeOffset? ExpiresAt)
{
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
}
