using System.Text.Json.Serialization.Metadata;

namespace Gantry.Cli.Output;

/// <summary>Defines how one kind of object is shown in lists.</summary>
/// <param name="Id">The ID printed by <c>-q</c>.</param>
/// <param name="Name">The name printed by <c>-o name</c>.</param>
/// <param name="Filters">The keys of <c>--filter key=value</c>.</param>
internal sealed record TableDefinition<T>(
    JsonTypeInfo<T> Json,
    Func<T, string> Id,
    Func<T, string> Name,
    IReadOnlyList<ListTableColumn<T>> Columns,
    IReadOnlyDictionary<string, FilterKeyDefinition<T>> Filters
)
    where T : class
{
    /// <summary>Order of rows; null keeps the server's order.</summary>
    public Comparison<T>? Order { get; init; }

    /// <inheritdoc cref="TextTable.OptionalColumns"/>
    public IReadOnlyList<string> OptionalColumns { get; init; } = [];

    /// <summary>Selects the items to show; null shows all.</summary>
    public Func<T, bool>? Scope { get; init; }

    /// <summary>Changes how an item is displayed; filters use the original.</summary>
    public Func<T, T>? Shown { get; init; }

    /// <summary>Returns the rows that a table shows below an item. Other formats do not have them.</summary>
    public Func<T, IEnumerable<T>>? SubRows { get; init; }

    /// <summary>Identifies items when watching, as on the server.</summary>
    public Func<T, string> Key { get; init; } = Id;
}

/// <summary>One column of a table in command output.</summary>
/// <param name="Header">
/// The column header, in upper case; without its spaces it is also a field of <c>--format</c>.
/// </param>
/// <param name="IsWide">Shown only with <c>-o wide</c>.</param>
internal sealed record ListTableColumn<T>(string Header, Func<T, TableCellContext<T>, string> Text, bool IsWide = false)
    where T : class;
