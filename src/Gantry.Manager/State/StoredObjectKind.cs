namespace Gantry.Manager.State;

/// <summary>The kinds of objects in the store. The numbers are written to disk: never change or reuse one.</summary>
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
    Registry = 11,
    JoinToken = 12,
    ImageInventory = 13,
    Secret = 14,
    JobRun = 15,
    Certificate = 16,
    User = 17,
    UserGroup = 18,
    Credential = 19,
    EventSeal = 20,
}
