using Gantry.Client.Routes;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>Says what a restore does to volumes and services. Pure.</summary>
internal static class RestoreReviews
{
    public const int TagLength = 16;

    /// <param name="path">The only file or folder that is restored; null for the whole volumes.</param>
    public static List<string> ListEffects(Snapshot state, List<RestoredVolume> volumes, string? path)
    {
        var effects = volumes.ConvertAll(volume => Describe(state, volume, path));
        if (VolumeReviews.FormatUsers(state, volumes.Select(volume => volume.Name)) is not { } users)
            return effects;

        effects.Add(
            path is null
                ? $"The tasks of {users} stop while their data is replaced, and start again."
                : $"The tasks of {users} use that volume."
        );
        return effects;
    }

    /// <param name="state">The state before the restore.</param>
    public static ChangeReview Create(Snapshot state, RestoreBackupRequest request, RestorePlan plan)
    {
        var replacesData = plan.Volumes.Any(volume => Exists(state, volume.Name));
        return new ChangeReview(
            replacesData || request.CopiesSecrets ? ChangeRisk.Disruption : ChangeRisk.None,
            plan.Effects
        )
        {
            Dangers = plan.Dangers ?? [],
            Tag = GetTag(plan),
            Alternative = plan.UncopiedSecrets is null
                ? null
                : BackupApi.Restore.Bind(request with { CopiesSecrets = true }).ToAction("Copy the secrets too"),
        };
    }

    /// <summary>Identifies the backups of a plan. One that is made after a review must not take the place of those in it.</summary>
    public static string GetTag(RestorePlan plan) =>
        StableHash.ComputeSha256Hex(string.Join(' ', plan.Volumes.Select(volume => $"{volume.Name} {volume.Backup}")))[
            ..TagLength
        ];

    private static bool Exists(Snapshot state, string volume) =>
        HostPaths.IsPath(volume) || state.FindVolume(volume) is not null || state.FindCopies(volume).Count > 0;

    private static string Describe(Snapshot state, RestoredVolume volume, string? path)
    {
        var data = $"{(path is null ? "the data" : $"/{path}")} from backup {volume.Backup} of {volume.DataFrom:u}";
        if (HostPaths.IsPath(volume.Name))
            return $"The folder {volume.Name} on node {volume.Node} gets {data}.";
        if (!Exists(state, volume.Name))
            return $"The new volume {volume.Name} on node {volume.Node} gets {data}. No other data changes.";

        var hasData = state.FindCopies(volume.Name).Count > 0;
        var kept = path is null ? " Its present data is kept as a copy." : " Its other files stay as they are.";
        return $"Volume {volume.Name} on node {volume.Node} gets {data}.{(hasData ? kept : "")}";
    }
}
