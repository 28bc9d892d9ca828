using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Describes the changes of secrets and configs. Pure.</summary>
internal static class SecretReviews
{
    /// <param name="before">The newest version before the change; null if there was none.</param>
    public static ChangeReview ForValue(SecretKind kind, StoredSecretVersion? before, SecretItem after)
    {
        var restarted = after.Restarts.Select(restart => restart.Service).ToList();
        var isNew = after.Version != before?.Version;
        string?[] effects =
        [
            Wording.Describe(restarted, "restarts with this value", "restart with this value"),
            DescribeVersion(kind, before, after),
            isNew
                ? Wording.Describe(
                    [.. after.UsedBy.Except(restarted)],
                    "gets it when it next starts",
                    "get it when they next start"
                )
                : null,
            after is { Stack: { } stack, IsStored: false }
                ? $"The next deploy of {stack} replaces this value with the one from its files."
                : null,
        ];
        return restarted is [] ? ChangeReview.Harmless(effects) : ChangeReview.Disruptive(effects);
    }

    public static ChangeReview ForRemoval(Snapshot state, StoredSecretVersion newest)
    {
        var versions = state.GetSecretVersions(newest.Kind, newest.Name).Count();
        return ChangeReview.Destructive(
            newest.Name,
            $"The {SecretKindNames.Format(newest.Kind)} {newest.Name} is deleted for good{(versions > 1 ? $", with its {versions} versions" : "")}."
        );
    }

    public static ChangeReview ForPrune(SecretKind kind, SecretPruneResult result)
    {
        var subject = $"{SecretKindNames.Format(kind)} {result.Name}";
        return result.Versions.Count == 0
            ? ChangeReview.Harmless($"The {subject} has no unused version.")
            : ChangeReview.Destructive(
                result.Name,
                $"These versions of the {subject} are deleted for good: {string.Join(", ", result.Versions)}."
            );
    }

    private static string DescribeVersion(SecretKind kind, StoredSecretVersion? before, SecretItem after)
    {
        var subject = $"The {SecretKindNames.Format(kind)} {after.Name}";
        if (before is null)
            return $"{subject} is stored.";
        if (after.Version == before.Version)
            return $"{subject} has this value already.";
        return after.RestoredVersion is { } restored
            ? $"{subject} gets the value of version {restored} again, as version {after.Version}."
            : $"{subject} gets a new value, as version {after.Version}.";
    }
}
