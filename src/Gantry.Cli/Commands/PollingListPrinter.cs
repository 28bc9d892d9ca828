using Gantry.Cli.Output;
using Gantry.Compose.Writing;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>
/// Prints a list that is always changing, once or until it is interrupted. A terminal shows the newest, a pipe gets
/// all.
/// </summary>
internal static class PollingListPrinter
{
    private const string HomeAndClear = "\e[H\e[2J\e[3J";

    /// <param name="interval">Time between two requests; null prints the list once.</param>
    /// <param name="finish">Called after each list was printed; returns the exit code.</param>
    public static async Task<int> RunAsync<T>(
        CommandContext context,
        TableDefinition<T> table,
        TimeSpan? interval,
        Func<CancellationToken, Task<ListResponse<T>>> read,
        Func<ListResponse<T>, int> finish,
        CancellationToken ct
    )
        where T : class
    {
        var listPrinter = context.CreateListPrinter(table);
        for (var isFirst = true; ; isFirst = false)
        {
            var list = await read(ct);
            if (interval is not null && context.Printer.IsTerminal && context.GetOutputFormat() is OutputFormat.Table)
                context.Printer.WriteRaw(HomeAndClear);
            else if (!isFirst && context.GetOutputFormat() is OutputFormat.Yaml)
                context.Printer.WriteLine(YamlWriter.Separator);
            listPrinter.Print(list);
            var code = finish(list);
            if (interval is not { } wait)
                return code;
            context.Printer.Flush();
            await Task.Delay(wait, context.Time, ct);
        }
    }
}
