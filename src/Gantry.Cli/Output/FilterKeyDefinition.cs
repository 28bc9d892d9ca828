namespace Gantry.Cli.Output;

/// <summary>The values that <c>--filter key=value</c> compares for one key.</summary>
internal sealed record FilterKeyDefinition<T>(Func<T, IEnumerable<string>> Values, FilterMatchMode Match = FilterMatchMode.Whole)
    where T : class
{
    /// <summary>Ids that are accepted instead of the values. Lists show only their first characters, so a prefix is enough.</summary>
    public Func<T, string?>? Id { get; init; }

    public bool Matches(T item, string wanted) =>
        Id?.Invoke(item) is { } id && wanted.Length > 0 && MatchesPrefix(id, wanted)
        || Values(item).Any(value => Match switch
        {
            FilterMatchMode.Whole => value.Equals(wanted, StringComparison.OrdinalIgnoreCase),
            FilterMatchMode.Beginning => MatchesPrefix(value, wanted),
            FilterMatchMode.Part => value.Contains(wanted, StringComparison.OrdinalIgnoreCase),
            _ => throw new InvalidOperationException($"Unexpected type of filter: {Match}."),
        });

    private static bool MatchesPrefix(string value, string wanted) => value.StartsWith(wanted, StringComparison.OrdinalIgnoreCase);
}
