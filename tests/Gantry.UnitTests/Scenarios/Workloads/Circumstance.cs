namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>What else is the case when a <see cref="Trigger"/> occurs. Faults end after a while.</summary>
public enum Circumstance
{
    None,

    /// <summary>A deploy has begun.</summary>
    Deploying,

    /// <summary>A deploy has just finished, and is still watched for failures.</summary>
    JustDeployed,

    /// <summary>The slots have the tasks of a release that has just been rolled back.</summary>
    JustRolledBack,

    /// <summary>The service of <see cref="Traits.Dependency"/> crashes.</summary>
    DependencyDown,
}
