using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>
/// Prints a list that is always changing, once or until it is interrupted. A terminal shows the newest, a pipe gets all.
/// </summary>
internal static class PollingListPrinter
{
    private const string HomeAndClear = "\e[H\e[2J\e[3J";

    /// <param name="every">Time between two requests; null prints the list once.</param>
    /// <param name="finish">Called after each list was printed; returns the exit code.</param>
    public static async Task<int> RunAsync<T>(
        CommandContext session, TableDefinition<T> shape, TimeSpan? every, Func<CancellationToken, Task<ListResponse<T>>> read, Func<ListResponse<T>, int> finish, CancellationToken ct)
        where T : class
    {
        var view = session.CreateListPrinter(shape);
        for (var isFirst = true; ; isFirst = false)
        {
            var list = await read(ct);
            if (every is not null && session.Printer.IsTerminal && session.GetOutputFormat() is OutputFormat.Table)
                session.Printer.WriteRaw(HomeAndClear);
            else if (!isFirst && session.GetOutputFormat() is OutputFormat.Yaml)
                session.Printer.WriteLine(JsonToYamlConverter.Separator);
            view.Print(list);
            var code = finish(list);
            if (every is not { } wait)
                return code;
            session.Printer.Flush();
            await Task.Delay(wait, session.Time, ct);
        }
    }
}
