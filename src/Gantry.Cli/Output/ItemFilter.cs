namespace Gantry.Cli.Output;

/// <summary>
/// Implements docker's <c>--filter key=value</c>: values of one key are alternatives, and all keys must match.
/// </summary>
internal sealed class ItemFilter<T>
    where T : class
{
    private readonly List<IGrouping<string, string>> _desired;
    private readonly TableDefinition<T> _table;

    private ItemFilter(TableDefinition<T> table, List<IGrouping<string, string>> desired) =>
        (_table, _desired) = (table, desired);

    /// <exception cref="CliException">The text is not key=value, or an unknown key.</exception>
    public static ItemFilter<T> Parse(TableDefinition<T> table, IReadOnlyList<string> filters)
    {
        var desired = filters.Select(Split).GroupBy(f => f.Key, f => f.Value).ToList();
        var unknown = desired.Find(w => !table.Filters.ContainsKey(w.Key));
        return unknown is null
            ? new ItemFilter<T>(table, desired)
            : throw CliException.CreateUsageError(
                $"--filter {unknown.Key}: unknown key.",
                $"Valid keys: {string.Join(", ", table.Filters.Keys.Order(StringComparer.Ordinal))}."
            );
    }

    public bool Matches(T item) =>
        _table.Scope?.Invoke(item) != false
        && _desired.TrueForAll(group => group.Any(requested => _table.Filters[group.Key].Matches(item, requested)));

    private static KeyValuePair<string, string> Split(string filter)
    {
        var equals = filter.IndexOf('=');
        return equals > 0
            ? KeyValuePair.Create(filter[..equals], filter[(equals + 1)..])
            : throw CliException.CreateUsageError($"--filter {filter}: must be key=value.");
    }
}
