namespace Gantry.Testing.EngineKeys;

/// <summary>What a machine must have, or lack, for a row to hold there.</summary>
internal enum EngineNeed
{
    Nothing,

    /// <summary>Cgroup v1. Cgroup v2 has no such setting, and the engine drops it.</summary>
    FirstCgroups,

    /// <summary>An engine that may hand out every capability: one inside a sandbox may not.</summary>
    EveryCapability,

    FewerCapabilities,

    /// <summary>An engine without containerd's image store.</summary>
    ClassicImageStore,
}
