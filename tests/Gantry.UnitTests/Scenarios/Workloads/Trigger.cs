namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>Why the tasks of a <see cref="Workload"/> are replaced.</summary>
public enum Trigger
{
    Deploy,

    /// <summary>The new version crashes, and is rolled back.</summary>
    FailedDeploy,
    Rollback,
    Restart,
    Drain,

    /// <summary>A node loses the label that the service needs.</summary>
    LabelChange,
    Rebalance,
    NodeLoss,
}
