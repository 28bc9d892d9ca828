namespace Gantry.Store;

/// <summary>
/// A watch cannot resume from this revision without a gap: it is too old or of another epoch, or the watcher was too
/// slow. List again.
/// </summary>
internal sealed class RevisionCompactedException(ClusterRevision revision, ClusterRevision oldest)
    : Exception(
        $"The changes since revision {revision} are no longer available, only those since {oldest}. Request the list again, and watch from its revision."
    )
{
    public ClusterRevision Revision => revision;
}
