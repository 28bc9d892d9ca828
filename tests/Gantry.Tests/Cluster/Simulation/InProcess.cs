namespace Gantry.Tests.Cluster.Simulation;

/// <summary>The tests with a <see cref="TestCluster"/>. They run alone, because its clock waits for all threads.</summary>
[CollectionDefinition(nameof(InProcess), DisableParallelization = true)]
[Trait("Clock", "Virtual")]
public sealed class InProcess;
