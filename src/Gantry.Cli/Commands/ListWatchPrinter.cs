using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>
/// Implements <c>--watch</c>: prints the list, then its changes. A terminal shows the whole list redrawn, a pipe gets
/// one line per changed or removed item, and JSON has one object per change.
/// </summary>
internal sealed class ListWatchPrinter<T>(
    CommandContext context,
    TableDefinition<T> table,
    OutputFormat? fallback = null
)
    where T : class
{
    private const string HomeAndClear = "\e[H\e[2J\e[3J";

    private readonly OutputFormat _format = context.GetOutputFormat(fallback);
    private readonly ListPrinter<T> _listPrinter = context.CreateListPrinter(table, fallback);
    private readonly Dictionary<string, T> _items = [];
    private bool _isFirst = true;
    private string _revision = "";

    private bool Redraws => _format is OutputFormat.Table && context.Printer.IsTerminal;

    private bool IsJson => _format is OutputFormat.Json or OutputFormat.JsonLines;

    public async Task<int> RunAsync(ApiRequest<ListResponse<T>> request, CancellationToken ct)
    {
        await foreach (var update in context.Api.WatchAsync(request, ct))
        {
            if (update.List is { } all)
                Apply(all);
            else if (update.Change is { } change)
                Apply(change);
            context.Printer.Flush();
        }

        return ExitCode.Ok;
    }

    private void Apply(ListResponse<T> list)
    {
        _items.Clear();
        _revision = list.Revision;
        foreach (var item in list.Items)
            _items[table.Key(item)] = item;
        if (IsJson)
        {
            foreach (var item in list.Items.Where(_listPrinter.IsVisible))
                PrintChange(new WatchEvent<T>("put", table.Key(item), list.Revision, item));
        }
        else if (Redraws || _isFirst)
        {
            Print();
        }

        _isFirst = false;
    }

    private void Apply(WatchEvent<T> change)
    {
        _revision = change.Revision;
        T? removed = null;
        if (change.Item is { } item)
            _items[change.Id] = item;
        else
            _items.Remove(change.Id, out removed);

        if (Redraws)
            Print();
        else if ((change.Item ?? removed) is not { } about || !_listPrinter.IsVisible(about))
            return;
        else if (IsJson)
            PrintChange(change);
        else if (change.Item is { } row)
            _listPrinter.PrintRow(row);
        else
            _listPrinter.PrintRemoved(about);
    }

    private void PrintChange(WatchEvent<T> change) =>
        context.Printer.WriteLine(JsonFormatter.Format(change, ApiJsonContext.Get<WatchEvent<T>>(), isIndented: false));

    private void Print()
    {
        if (Redraws)
            context.Printer.WriteRaw(HomeAndClear);
        _listPrinter.Print(new ListResponse<T>([.. _items.Values], _revision));
    }
}
