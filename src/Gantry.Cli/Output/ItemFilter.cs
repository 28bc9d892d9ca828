namespace Gantry.Cli.Output;

/// <summary>Implements docker's <c>--filter key=value</c>: values of one key are alternatives, and all keys must match.</summary>
internal sealed class ItemFilter<T>
    where T : class
{
    private readonly List<IGrouping<string, string>> _wanted;
    private readonly TableDefinition<T> _shape;

    private ItemFilter(TableDefinition<T> shape, List<IGrouping<string, string>> wanted) => (_shape, _wanted) = (shape, wanted);

    /// <exception cref="CliException">Not key=value, or an unknown key.</exception>
    public static ItemFilter<T> Parse(TableDefinition<T> shape, IReadOnlyList<string> filters)
    {
        var wanted = filters.Select(Split).GroupBy(f => f.Key, f => f.Value).ToList();
        var unknown = wanted.Find(w => !shape.Filters.ContainsKey(w.Key));
        return unknown is null
            ? new ItemFilter<T>(shape, wanted)
            : throw CliException.CreateUsageError(
                $"--filter {unknown.Key}: unknown key.",
                $"Valid keys: {string.Join(", ", shape.Filters.Keys.Order(StringComparer.Ordinal))}.");
    }

    public bool Matches(T item) =>
        _shape.Scope?.Invoke(item) != false && _wanted.TrueForAll(group => group.Any(wanted => _shape.Filters[group.Key].Matches(item, wanted)));

    private static KeyValuePair<string, string> Split(string filter)
    {
        var equals = filter.IndexOf('=');
        return equals > 0
            ? KeyValuePair.Create(filter[..equals], filter[(equals + 1)..])
            : throw CliException.CreateUsageError($"--filter {filter}: must be key=value.");
    }
}
