namespace Gantry.Benchmarks;

/// <summary>The value that a figure should reach.</summary>
internal sealed record Target(double Value, bool IsUpperLimit)
{
    /// <summary>Runs on shared cores differ by about this much.</summary>
    private const double Tolerance = 0.1;

    public static Target AtMost(double value) => new(value, IsUpperLimit: true);

    public static Target AtLeast(double value) => new(value, IsUpperLimit: false);

    public bool IsMetBy(double measured) =>
        IsUpperLimit ? measured <= Value * (1 + Tolerance) : measured >= Value * (1 - Tolerance);
}
