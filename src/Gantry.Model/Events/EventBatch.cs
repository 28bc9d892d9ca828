namespace Gantry.Model.Events;

/// <summary>All events of one commit, stored under one key.</summary>
public sealed record EventBatch(long Revision, IReadOnlyList<ClusterEvent> Events);
