namespace Gantry.Manager.State;

/// <summary>Everything but the events. For a new store: <see cref="ClusterRevision.First"/> and no objects.</summary>
internal sealed record StoredState(ClusterRevision Revision, IReadOnlyList<StoredObject> Objects);

/// <summary>One object as stored by a backend.</summary>
internal sealed record StoredObject(StoredObjectKind Kind, long ModifiedAt, byte[] Bytes);
