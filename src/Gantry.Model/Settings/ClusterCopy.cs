using Gantry.Model.Backups;
using Gantry.Model.Ids;

namespace Gantry.Model.Settings;

/// <summary>Says that a cluster was restored with <c>--as-copy</c>. See decision 0071.</summary>
/// <param name="Original">The cluster that made the backup.</param>
/// <param name="S3">Where the original has its backups; null if they are on its manager.</param>
/// <param name="IsPaused">It makes no scheduled backups, image updates, certificate orders or notifications.</param>
public sealed record ClusterCopy(ClusterId Original, S3Address? S3, bool IsPaused)
{
    public const string PausedWork = "scheduled backups, image updates, certificate orders and notifications";

    public const string ResumeWarning =
        "The copy will notify the channels of the original, send its heartbeats, and order certificates for its hosts. First remove those that it must not use.";
}
