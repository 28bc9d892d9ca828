using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>
/// Implements <c>--watch</c>: prints the list, then its changes. A terminal shows the whole list redrawn, a pipe gets
/// one line per changed or removed item, and JSON has one object per change.
/// </summary>
internal sealed class ListWatchPrinter<T>(
    CommandContext session, TableDefinition<T> shape, JsonTypeInfo<ListResponse<T>> listType, JsonTypeInfo<WatchEvent<T>> changeType, OutputFormat? fallback = null)
    where T : class
{
    private const string HomeAndClear = "\e[H\e[2J\e[3J";

    private readonly OutputFormat _form = session.GetOutputFormat(fallback);
    private readonly ListPrinter<T> _view = session.CreateListPrinter(shape, fallback);
    private readonly Dictionary<string, T> _items = [];
    private bool _isFirst = true;
    private string _revision = "";

    private bool Redraws => _form is OutputFormat.Table && session.Printer.IsTerminal;

    private bool IsJson => _form is OutputFormat.Json or OutputFormat.JsonLines;

    public async Task<int> RunAsync(string path, CancellationToken ct)
    {
        var stream = new ServerSentEventReader(session.Api, session.Time);
        await foreach (var item in stream.ReadAsync(ApiPathBuilder.With(path), ct))
        {
            if (item.EventType == "list")
                Apply(Parse(item.Data, listType));
            else if (item.EventType == "change")
                Apply(Parse(item.Data, changeType));
            session.Printer.Flush();
        }

        return ExitCode.Ok;
    }

    private static TJson Parse<TJson>(string json, JsonTypeInfo<TJson> type) =>
        JsonSerializer.Deserialize(json, type) ?? throw new CliException(ExitCode.Error, "The server sent an event without data.");

    private void Apply(ListResponse<T> list)
    {
        _items.Clear();
        _revision = list.Revision;
        foreach (var item in list.Items)
            _items[shape.Key(item)] = item;
        if (IsJson)
        {
            foreach (var item in list.Items.Where(_view.IsVisible))
                PrintChange(new WatchEvent<T>("put", shape.Key(item), list.Revision, item));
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
        T? gone = null;
        if (change.Item is { } item)
            _items[change.Id] = item;
        else
            _items.Remove(change.Id, out gone);

        if (Redraws)
            Print();
        else if ((change.Item ?? gone) is not { } about || !_view.IsVisible(about))
            return;
        else if (IsJson)
            PrintChange(change);
        else if (change.Item is { } row)
            _view.PrintRow(row);
        else
            _view.PrintRemoved(about);
    }

    private void PrintChange(WatchEvent<T> change) =>
        session.Printer.WriteLine(JsonFormatter.Format(change, changeType, isIndented: false));

    private void Print()
    {
        if (Redraws)
            session.Printer.WriteRaw(HomeAndClear);
        _view.Print(new ListResponse<T>([.. _items.Values], _revision));
    }
}
