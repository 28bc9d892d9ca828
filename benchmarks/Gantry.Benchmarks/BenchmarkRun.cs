namespace Gantry.Benchmarks;

/// <summary>The inputs of a benchmark.</summary>
/// <param name="Binary">Path of the published gantry.</param>
internal sealed record BenchmarkRun(string Binary, TimeProvider Time)
{
    /// <summary>The commit that build/baseline.sh builds.</summary>
    public const string BaselineName = "1dc70cc6";
}
