namespace Gantry.Model.Volumes;

/// <summary>Which data a copy has, and from when. See decision 0069.</summary>
/// <param name="Lineage">Null if it is unknown.</param>
/// <param name="IsHeld">A user has pinned the copy, or has yet to look at it.</param>
public readonly record struct DataVersion(string? Lineage, DateTimeOffset AsOf, bool IsHeld = false)
{
    /// <summary>Returns the data of a home, which is newer than all copies of it.</summary>
    public static DataVersion OfHome(string? lineage) => new(lineage, DateTimeOffset.MaxValue);

    /// <summary>
    /// Whether Gantry may delete or overwrite this copy by itself, given that the other one exists and stays. Policies
    /// decide only when that happens. So the newest copy of a lineage, and one of an unknown lineage, always remain.
    /// </summary>
    public bool IsSupersededBy(DataVersion other) =>
        !IsHeld && Lineage is not null && Lineage == other.Lineage && AsOf <= other.AsOf;
}
