namespace Gantry.Cli.Output;

/// <summary>The context for formatting a table cell.</summary>
/// <param name="IsFull"><c>--no-trunc</c>: nothing is truncated.</param>
/// <param name="Above">The item in the previous row; null in the first row.</param>
internal readonly record struct TableCellContext<T>(DateTimeOffset Now, bool IsFull, T? Above)
    where T : class
{
    private const string Ellipsis = "…";

    public string FormatId(string id) =>
        IsFull || id.Length <= Model.Ids.RandomId.ShownLength ? id : id[..Model.Ids.RandomId.ShownLength];

    public string Truncate(string text, int length) =>
        IsFull || text.Length <= length ? text : text[..(length - 1)] + Ellipsis;
}
