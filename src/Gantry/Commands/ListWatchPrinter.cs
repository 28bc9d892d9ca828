using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary>
/// Implements <c>--watch</c>: prints the list, then its changes. A terminal shows the whole list redrawn, a pipe gets
/// one line per changed or removed item, and JSON has one object per change.
/// </summary>
internal sealed class ListWatchPrinter<T>(
    CommandContext session, TableDefinition<T> shape, JsonTypeInfo<ListResponse<T>> listType, JsonTypeInfo<WatchEvent<T>> changeType, OutputFormat? fallback = null)
    where T : class
{
    private const string HomeAndClear = "\e[H\e[2J\e[3J";

    private readonly OutputFormat _form = session.Form(fallback);
    private readonly ListPrinter<T> _view = session.View(shape, fallback);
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
                Take(Parse(item.Data, listType));
            else if (item.EventType == "change")
                Take(Parse(item.Data, changeType));
            session.Printer.Flush();
        }

        return ExitCode.Ok;
    }

    private static TJson Parse<TJson>(string json, JsonTypeInfo<TJson> type) =>
        JsonSerializer.Deserialize(json, type) ?? throw new CliException(ExitCode.Error, "The server sent an event without data.");

    private void Take(ListResponse<T> list)
    {
        _items.Clear();
        _revision = list.Revision;
        foreach (var item in list.Items)
            _items[shape.Key(item)] = item;
        if (IsJson)
        {
            foreach (var item in list.Items.Where(_view.Shows))
                PrintChange(new WatchEvent<T>("put", shape.Key(item), list.Revision, item));
        }
        else if (Redraws || _isFirst)
        {
            Print();
        }

        _isFirst = false;
    }

    private void Take(WatchEvent<T> change)
    {
        _revision = change.Revision;
        T? gone = null;
        if (change.Item is { } item)
            _items[change.Id] = item;
        else
            _items.Remove(change.Id, out gone);

        if (Redraws)
            Print();
        else if ((change.Item ?? gone) is not { } about || !_view.Shows(about))
            return;
        else if (IsJson)
            PrintChange(change);
        else if (change.Item is { } row)
            _view.PrintRow(row);
        else
            _view.PrintRemoved(about);
    }

    private void PrintChange(WatchEvent<T> change) =>
        session.Printer.Line(JsonFormatter.Of(change, changeType, isIndented: false));

    private void Print()
    {
        if (Redraws)
            session.Printer.Raw(HomeAndClear);
        _view.Print(new ListResponse<T>([.. _items.Values], _revision));
    }
}

/// <summary>How to fetch and show a list.</summary>
/// <param name="ChangeJson">Null if the list cannot be watched.</param>
internal sealed record ListCommandDefinition<T>(TableDefinition<T> Shape, JsonTypeInfo<ListResponse<T>> Json, JsonTypeInfo<WatchEvent<T>>? ChangeJson = null)
    where T : class;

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
        var view = session.View(shape);
        for (var isFirst = true; ; isFirst = false)
        {
            var list = await read(ct);
            if (every is not null && session.Printer.IsTerminal && session.Form() is OutputFormat.Table)
                session.Printer.Raw(HomeAndClear);
            else if (!isFirst && session.Form() is OutputFormat.Yaml)
                session.Printer.Line(JsonToYamlConverter.Separator);
            view.Print(list);
            var code = finish(list);
            if (every is not { } wait)
                return code;
            session.Printer.Flush();
            await Task.Delay(wait, session.Time, ct);
        }
    }
}
