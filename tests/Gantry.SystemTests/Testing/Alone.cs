namespace Gantry.SystemTests.Testing;

/// <summary>
/// Classes with <c>[Collection(nameof(Alone))]</c> run sequentially after all others, because they use all
/// cores, or inspect all resources of the test run. See <see cref="FaultsFirst"/> for the full order.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
