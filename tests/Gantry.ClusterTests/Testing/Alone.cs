namespace Gantry.ClusterTests.Testing;

/// <summary>
/// Classes with <c>[Collection(nameof(Alone))]</c> run one after the other after all others: they hold a short time
/// against the clock, keep all cores busy, or look at all that this run has on the machine. <see cref="FaultsFirst"/>
/// has the whole order.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
