using System.Globalization;

namespace Gantry.Benchmarks;

/// <summary>Writes benchmarks/RESULTS.md: a summary of one run, and then the latest value of every figure.</summary>
internal sealed class ResultsFile(string path, TimeProvider time)
{
    private const string FiguresHeading = "## All figures";
    private const string MachinePrefix = "- Machine ";
    private const string ChartFile = "summary.svg";

    private string Date => time.GetUtcNow().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <summary>Replaces the rows of one benchmark.</summary>
    public async Task WriteAsync(string benchmark, IReadOnlyList<Figure> figures, CancellationToken ct)
    {
        var lines = (await File.ReadAllLinesAsync(path, ct)).ToList();
        lines.RemoveAll(line => line.StartsWith($"| {benchmark} |", StringComparison.Ordinal));
        var machine = GetOrAddMachine(lines);
        lines.AddRange(
            figures.Select(f =>
                $"| {benchmark} | {f.Name} | {f.MeasuredText} | {f.TargetText} | {f.Verdict} | {Date} | {machine} |"
            )
        );
        await File.WriteAllLinesAsync(path, lines, ct);
    }

    /// <summary>Replaces the summary and its chart with the comparisons among the figures.</summary>
    public async Task WriteSummaryAsync(IEnumerable<Figure> figures, CancellationToken ct)
    {
        List<(Comparison Comparison, double Cost)> costs =
        [
            .. from figure in figures
            where figure.Comparison is not null
            let cost = figure.Comparison!.IsRate ? 1 / figure.Measured : figure.Measured
            orderby cost
            select (figure.Comparison!, cost),
        ];
        var lines = (await File.ReadAllLinesAsync(path, ct)).ToList();
        var header = $"""
            # Results

            What Gantry needs in time, CPU or memory, divided by what its peer needs. Below 1, Gantry wins.
            From one run of `./dev bench summary` on {Date}, on machine {GetOrAddMachine(lines)}.

            ![The table below as a chart]({ChartFile})

            | What | Peer | Gantry needs |
            |---|---|---|
            """;
        var rows = costs.Select(row => $"| {row.Comparison.What} | {row.Comparison.Peer} | {FormatCost(row.Cost)} × |");
        var rest = lines.SkipWhile(line => line != FiguresHeading);
        await File.WriteAllLinesAsync(path, [header, .. rows, "", .. rest], ct);
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(path)!, ChartFile), DrawChart(costs), ct);
    }

    /// <returns>The letter under which the file lists this machine.</returns>
    private static char GetOrAddMachine(List<string> lines)
    {
        var description = $": {Machine.Describe()}";
        var listed = lines.FindAll(line => line.StartsWith(MachinePrefix, StringComparison.Ordinal));
        if (listed.Find(line => line.EndsWith(description, StringComparison.Ordinal)) is { } known)
            return known[MachinePrefix.Length];
        var letter = (char)(listed[^1][MachinePrefix.Length] + 1);
        lines.Insert(lines.IndexOf(listed[^1]) + 1, $"{MachinePrefix}{letter}{description}");
        return letter;
    }

    private static string FormatCost(double cost) => cost < 0.01 ? "under 0.01" : $"{cost:0.00}";

    private static string DrawChart(List<(Comparison Comparison, double Cost)> costs)
    {
        const int Left = 430;
        const int RowHeight = 26;
        var (unit, height) = (330 / Math.Max(1, costs.Max(row => row.Cost)), (costs.Count + 1) * RowHeight);
        var bars = costs.Select(
            (row, index) =>
                $"""
                    <g transform="translate({Left} {(index + 1) * RowHeight})">
                      <text x="-8" y="14" text-anchor="end">{row.Comparison.What} ({row.Comparison.Peer})</text>
                      <rect width="{Math.Max(1, row.Cost * unit):0}" height="18" fill="{(
                        row.Cost <= 1 ? "#1f77b4" : "#d95f02"
                    )}"/>
                      <text x="{(row.Cost * unit) + 6:0}" y="14">{FormatCost(row.Cost)} ×</text>
                    </g>
                    """
        );
        return $"""
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 820 {height}" font-family="sans-serif" font-size="13">
            <rect width="100%" height="100%" fill="white"/>
            <text x="{Left + unit:0}" y="15" text-anchor="middle">the peer</text>
            <path d="M{Left + unit:0} 20V{height}" stroke="gray" stroke-dasharray="3"/>
            {string.Join('\n', bars)}
            </svg>

            """;
    }
}
