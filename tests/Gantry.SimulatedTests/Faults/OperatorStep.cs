namespace Gantry.SimulatedTests.Faults;

/// <summary>What a hurried operator does, or what happens to them. A command that Gantry refuses only waits.</summary>
internal enum OperatorStep
{
    BackUp,
    Move,
    Restore,
    Redeploy,
    RedeployWithoutVolumes,
    PruneAndRedeploy,
    KeepOne,
    DumpOnly,
    NoPolicy,
    Week,
    HomeOff,
    NodesOn,
    RemoveLostNodes,
    Reset,
    FailOver,
    UseStale,
}
