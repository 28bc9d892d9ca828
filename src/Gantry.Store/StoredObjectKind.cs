namespace Gantry.Store;

/// <summary>
/// The number of a kind of object in the store. It is written to disk: never change or reuse one. Only kinds with their
/// own table are named here; <see cref="Tables.ObjectTypeRegistry"/> lists all kinds.
/// </summary>
internal enum StoredObjectKind
{
    Settings = 1,
    Stack = 2,
    StackRevision = 3,
    Service = 4,
    ServiceRevision = 5,
    Task = 6,
    Node = 7,
    Network = 8,
    Volume = 9,
    Deployment = 10,
    JoinToken = 12,
    ImageInventory = 13,
    Secret = 14,
    JobRun = 15,
    Credential = 19,
    EventSeal = 20,
}
