namespace Gantry.Model.Api;

/// <summary>One version of a secret or config that is still kept.</summary>
/// <param name="IsCurrent">The newest version, which services get when they are deployed.</param>
/// <param name="UsedBy">Full names of the services that use this version, or still have a task with it.</param>
public sealed record SecretVersionItem(
    int Version,
    bool IsCurrent,
    DateTimeOffset CreatedAt,
    string CreatedBy,
    IReadOnlyList<string> UsedBy
)
{
    /// <inheritdoc cref="SecretItem.RestoredVersion"/>
    public int? RestoredVersion { get; init; }
}
