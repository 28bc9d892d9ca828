using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>Prints a list of items in the requested format.</summary>
internal sealed class ListPrinter<T>(
    Printer printer,
    TableDefinition<T> definition,
    OutputFormat format,
    ItemFilter<T> filter,
    bool isFull
)
    where T : class
{
    public void Print(ListResponse<T> list)
    {
        var items = list.Items.Where(filter.Matches).Select(item => definition.Shown?.Invoke(item) ?? item).ToList();
        if (definition.Order is { } order)
            items = [.. items.Order(Comparer<T>.Create(order))];
        switch (format)
        {
            case OutputFormat.Json:
                printer.WriteLine(JsonFormatter.FormatList(items, list, definition.Json));
                break;
            case OutputFormat.Yaml:
                PrintYaml(items, list);
                break;
            case OutputFormat.Table table:
                PrintLines(BuildTable(items, table.IsWide).FormatLines(isFull ? null : printer.Width));
                break;
            case OutputFormat.Template { Text.IsTable: true } template:
                PrintTemplateTable(items, template.Text);
                break;
            default:
                PrintLines(FormatLines(items));
                break;
        }
    }

    /// <summary>Prints a single item without a list around it.</summary>
    public void PrintOne(T item)
    {
        if (format is OutputFormat.Json)
            printer.WriteLine(JsonFormatter.Format(item, definition.Json));
        else if (format is OutputFormat.Yaml)
            printer.WriteLine(YamlWriter.Format(item, definition.Json));
        else
            Print(new ListResponse<T>([item], ""));
    }

    /// <summary>
    /// Prints a row below a table, or a document after a list, that was already printed; nothing if the filter excludes
    /// the item.
    /// </summary>
    public void PrintRow(T item)
    {
        if (!filter.Matches(item))
            return;
        if (format is OutputFormat.Table table)
            PrintLines(BuildTable([item], table.IsWide).FormatRowLines());
        else if (format is OutputFormat.Yaml)
            PrintLines([YamlWriter.Separator, YamlWriter.Format(item, definition.Json)]);
        else
            PrintLines(FormatLines([item]));
    }

    /// <summary>
    /// Prints that an item was removed, in formats for people and in YAML. Lists of names or ids cannot show this.
    /// </summary>
    public void PrintRemoved(T item)
    {
        if (!filter.Matches(item))
            return;
        if (format is OutputFormat.Table)
            printer.WriteLine($"{definition.Name(item)} was removed.");
        else if (format is OutputFormat.Yaml)
            PrintLines([YamlWriter.Separator, $"removed: {definition.Name(item)}"]);
    }

    public bool IsVisible(T item) => filter.Matches(item);

    private IEnumerable<string> FormatLines(List<T> items) =>
        format switch
        {
            OutputFormat.Ids => items.Select(definition.Id),
            OutputFormat.Names => items.Select(definition.Name),
            OutputFormat.Template template => items.Select((item, i) => RenderTemplate(items, i, template.Text)),
            _ => items.Select(item => JsonFormatter.Format(item, definition.Json, isIndented: false)),
        };

    private void PrintLines(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            printer.WriteLine(line);
    }

    private void PrintYaml(List<T> items, ListResponse<T> list)
    {
        printer.WriteLine(
            YamlWriter.Write(JsonNode.Parse(JsonFormatter.FormatList(items, list, definition.Json))).TrimEnd()
        );
    }

    private TextTable BuildTable(List<T> items, bool isWide)
    {
        if (definition.SubRows is { } getSubRows)
            items = [.. items.SelectMany(item => getSubRows(item).Prepend(item))];
        var columns = definition.Columns.Where(c => isWide || !c.IsWide).ToList();
        var table = new TextTable([.. columns.Select(c => c.Header)])
        {
            OptionalColumns = isWide ? [] : definition.OptionalColumns,
        };
        for (var i = 0; i < items.Count; i++)
        {
            var context = CreateCellContext(items, i, cutsText: !isWide);
            table.Add([.. columns.Select(c => c.Text(items[i], context))]);
        }

        return table;
    }

    private void PrintTemplateTable(List<T> items, FormatTemplate template)
    {
        var table = new TextTable(template.FormatHeader().Split('\t'));
        for (var i = 0; i < items.Count; i++)
            table.Add(RenderTemplate(items, i, template).Split('\t'));
        PrintLines(table.FormatLines(maxWidth: null));
    }

    private string RenderTemplate(List<T> items, int index, FormatTemplate template)
    {
        var context = CreateCellContext(items, index, cutsText: true);
        var cells = definition.Columns.ToDictionary(
            c => c.Header.Replace(" ", ""),
            c => c.Text(items[index], context),
            StringComparer.OrdinalIgnoreCase
        );
        return template.Write(cells, JsonSerializer.SerializeToElement(items[index], definition.Json));
    }

    private TableCellContext<T> CreateCellContext(List<T> items, int index, bool cutsText) =>
        new(printer.Environment.Time.GetUtcNow(), isFull, index > 0 ? items[index - 1] : null)
        {
            CutsText = cutsText && printer.IsTerminal && !isFull,
        };
}
