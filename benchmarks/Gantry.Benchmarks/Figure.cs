using System.Globalization;

namespace Gantry.Benchmarks;

/// <summary>A measured value. One without a target only shows a trend.</summary>
/// <param name="Unit">
/// As printed after the number: ms, MB, /s, × (a ratio to the floor measured in the same run).
/// </param>
internal sealed record Figure(string Name, double Measured, string Unit, Target? Target = null)
{
    /// <summary>Set for a ratio that belongs in the summary.</summary>
    public Comparison? Comparison { get; init; }

    public bool IsMissed => Target?.IsMetBy(Measured) is false;

    public string Verdict =>
        Target is null ? ""
        : IsMissed ? "FAIL"
        : "PASS";

    /// <summary>Measured with its unit, e.g. <c>36.2 ms</c> or <c>212,000 /s</c>.</summary>
    public string MeasuredText => FormatValue(Measured);

    public string TargetText =>
        Target is null ? "" : $"{(Target.IsUpperLimit ? "≤" : "≥")} {FormatValue(Target.Value)}";

    public override string ToString() => $"{Name}: {MeasuredText}  {TargetText} {Verdict}";

    // Three digits tell a ratio of 1.04 from 1.05; more would be noise.
    private string FormatValue(double value) =>
        $"{value.ToString(Math.Abs(value) switch { < 10 => "0.00", < 100 => "0.0", _ => "#,0" }, CultureInfo.InvariantCulture)} {Unit}";
}

/// <summary>Names a comparison with another program, in the words of a user.</summary>
/// <param name="IsRate">Whether the figure compares rates, so that its inverse compares costs.</param>
internal sealed record Comparison(string What, string Peer, bool IsRate = false);
