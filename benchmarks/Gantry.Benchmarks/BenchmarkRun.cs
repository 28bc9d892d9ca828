namespace Gantry.Benchmarks;

/// <summary>The inputs of a benchmark.</summary>
/// <param name="Binary">Path of the published gantry.</param>
internal sealed record BenchmarkRun(string Binary, TimeProvider Time);
