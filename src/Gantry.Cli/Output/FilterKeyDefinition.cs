namespace Gantry.Cli.Output;

/// <summary>The values that <c>--filter key=value</c> compares for one key.</summary>
internal sealed record FilterKeyDefinition<T>(
    Func<T, IEnumerable<string>> Values,
    FilterMatchMode Match = FilterMatchMode.Whole
)
    where T : class
{
    /// <summary>
    /// Ids that are accepted instead of the values. Lists show only their first characters, so a prefix is enough.
    /// </summary>
    public Func<T, string?>? Id { get; init; }

    public bool Matches(T item, string requested) =>
        Id?.Invoke(item) is { } id && requested.Length > 0 && MatchesPrefix(id, requested)
        || Values(item)
            .Any(value =>
                Match switch
                {
                    FilterMatchMode.Whole => value.Equals(requested, StringComparison.OrdinalIgnoreCase),
                    FilterMatchMode.Beginning => MatchesPrefix(value, requested),
                    FilterMatchMode.Part => value.Contains(requested, StringComparison.OrdinalIgnoreCase),
                    _ => throw new InvalidOperationException($"Unexpected type of filter: {Match}."),
                }
            );

    private static bool MatchesPrefix(string value, string requested) =>
        value.StartsWith(requested, StringComparison.OrdinalIgnoreCase);
}
