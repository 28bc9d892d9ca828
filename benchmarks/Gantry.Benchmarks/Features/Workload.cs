namespace Gantry.Benchmarks.Features;

/// <summary>An input, and what users do with it. All scripts are for bash, and find the size in <c>$N</c>.</summary>
/// <param name="Unit">What <paramref name="UsualSize"/> counts.</param>
internal sealed record Workload(string Name, int UsualSize, string Unit, string SetUp, params IReadOnlyList<Job> Jobs);

/// <summary>One use of a feature, and the least work that has the same result.</summary>
internal sealed record Job(string Name, string Script, string FloorName, string Floor)
{
    /// <summary>Runs before each round, and is not timed.</summary>
    public string Prepare { get; init; } = "";

    public double MaxRatio { get; init; } = 2;

    /// <summary>Whether the summary has its figure for the larger size.</summary>
    public bool IsHeadline { get; init; }
}
