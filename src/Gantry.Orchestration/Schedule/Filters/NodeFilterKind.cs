namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>The filters that can reject a node.</summary>
internal enum NodeFilterKind
{
    /// <summary>The node is down, or its engine does not respond.</summary>
    State,

    /// <summary>The node is paused or drained.</summary>
    Availability,
    Platform,
    Constraint,
    Cpu,
    Memory,
    Disk,

    /// <summary>There is no disk space for another image, regardless of reservations.</summary>
    DiskFull,
    Gpu,
    Generic,
    Replicas,
    Port,
    Volume,

    /// <summary>A required service does not run there.</summary>
    Affinity,

    /// <summary>An excluded service runs there.</summary>
    AntiAffinity,
}
