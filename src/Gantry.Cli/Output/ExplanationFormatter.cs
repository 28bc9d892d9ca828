using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>
/// Formats an explanation for display: the sentence first, then numbers, nodes, last log lines and the fix.
/// </summary>
internal static class ExplanationFormatter
{
    public static void Print(Printer printer, Explanation explanation)
    {
        printer.WriteLine($"{explanation.Subject}: {explanation.State}");
        printer.WriteLine(TerminalTextSanitizer.Sanitize(explanation.Summary));
        if (explanation.Facts.Count > 0)
        {
            printer.WriteLine();
            var width = explanation.Facts.Max(f => f.Name.Length);
            foreach (var detail in explanation.Facts)
                printer.WriteLine($"  {detail.Name.PadRight(width)}  {TerminalTextSanitizer.Sanitize(detail.Value)}");
        }

        PrintNodes(printer, explanation.Nodes);
        if (explanation.LastLogLines.Count > 0)
        {
            printer.WriteLine();
            printer.WriteLine("Last lines of output:");
            foreach (var line in explanation.LastLogLines)
                printer.WriteLine($"  {TerminalTextSanitizer.Sanitize(line)}");
        }

        if (explanation.Fix is { } fix)
        {
            printer.WriteLine();
            printer.WriteLine($"{printer.Colorize("Fix:", Colour.Green)} {TerminalTextSanitizer.Sanitize(fix)}");
        }
    }

    private static void PrintNodes(Printer printer, IReadOnlyList<NodeFitResult> nodes)
    {
        if (nodes.Count == 0)
            return;
        printer.WriteLine();
        printer.WriteLine("Nodes:");
        PrintScores(printer, [.. nodes.Where(n => n.Score.Count > 0)]);
        var others = nodes.Where(n => n.Score.Count == 0).ToList();
        var width = others.Select(n => n.Node.Length).DefaultIfEmpty().Max();
        foreach (var node in others)
        {
            var fits = node.Fits ? printer.Colorize("fits", Colour.Green) : printer.Colorize("no", Colour.Red);
            printer.WriteLine(
                $"  {node.Node.PadRight(width)}  {fits}: {TerminalTextSanitizer.Sanitize(string.Join("; ", node.Reasons))}"
            );
        }
    }

    // All nodes of a task have the same kinds of scores, so the first one provides the headers.
    private static void PrintScores(Printer printer, List<NodeFitResult> nodes)
    {
        if (nodes.Count == 0)
            return;
        List<List<string>> rows =
        [
            ["node", .. nodes[0].Score.Select(f => f.Name)],
            .. nodes.Select(n => (List<string>)[n.HasTask ? n.Node + " *" : n.Node, .. n.Score.Select(f => f.Value)]),
        ];
        var widths = Enumerable.Range(0, rows[0].Count).Select(column => rows.Max(row => row[column].Length)).ToList();
        foreach (var row in rows)
            printer.WriteLine(
                TerminalTextSanitizer
                    .Sanitize($"  {string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column])))}")
                    .TrimEnd()
            );
    }
}
