namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>What sets the service of a <see cref="Workload"/> apart from one stateless replica that listens at once.</summary>
[Flags]
public enum Traits
{
    None = 0,
    Replicated = 1 << 0,
    StopFirst = 1 << 1,
    StartFirst = 1 << 2,
    LateListener = 1 << 3,
    Volume = 1 << 4,

    /// <summary>It starts only while another service is healthy.</summary>
    Dependency = 1 << 5,

    /// <summary>Another service uses its network.</summary>
    Sidecar = 1 << 6,

    /// <summary>That sidecar is what listens on the route's port.</summary>
    ListeningSidecar = 1 << 7,
    SidecarWithVolume = 1 << 8,
    SharedTmpfs = 1 << 9,

    /// <summary>Each deploy changes the sidecar too.</summary>
    ChangingSidecar = 1 << 10,

    /// <summary>The sidecar starts only while its service is healthy.</summary>
    DependentSidecar = 1 << 11,
}
