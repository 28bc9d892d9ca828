namespace Gantry.Cli.Output;

/// <summary>The context for formatting a table cell.</summary>
/// <param name="IsFull"><c>--no-trunc</c>: nothing is truncated.</param>
/// <param name="Above">The item in the previous row; null in the first row.</param>
internal readonly record struct TableCellContext<T>(DateTimeOffset Now, bool IsFull, T? Above)
    where T : class
{
    private const string Ellipsis = "…";

    /// <summary>Whether long texts are cut. Only a terminal gets them so, and not with <c>-o wide</c>.</summary>
    public bool CutsText { get; init; }

    public string FormatId(string id) =>
        IsFull || id.Length <= Model.Ids.RandomId.ShownLength ? id : id[..Model.Ids.RandomId.ShownLength];

    public string Truncate(string text, int length) =>
        !CutsText || text.Length <= length ? text : text[..(length - 1)] + Ellipsis;
}
