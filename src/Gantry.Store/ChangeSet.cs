using Gantry.Model.Events;

namespace Gantry.Store;

/// <summary>The changes of one commit.</summary>
/// <param name="replaced">Objects before and after, in the order in which the transaction first wrote them.</param>
internal sealed class ChangeSet(
    ClusterRevision revision,
    IReadOnlyList<(object? Old, object? New)> replaced,
    IReadOnlyList<ClusterEvent> events
)
{
    public ClusterRevision Revision => revision;

    /// <summary>The timestamp at which the commit became visible.</summary>
    public long PublishedAt { get; set; }

    public int Count => replaced.Count;

    /// <summary>Created on demand: most commits leave the change window without being read.</summary>
    public IEnumerable<ObjectChange> Changes => replaced.Select(r => ObjectChange.Create(r.Old, r.New));

    public IReadOnlyList<ClusterEvent> Events => events;

    public static ChangeSet FromTransaction(ClusterRevision revision, Transaction tx)
    {
        var replaced = new List<(object? Old, object? New)>(tx.Writes.Count);
        foreach (var write in tx.Writes)
        {
            if (write.Old is not null || write.Value is not null)
                replaced.Add((write.Old, write.Value));
        }

        return new ChangeSet(revision, replaced, tx.Events);
    }
}
