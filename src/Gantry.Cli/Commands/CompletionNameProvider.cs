namespace Gantry.Cli.Commands;

/// <summary>
/// Names of existing objects, for completion. The parser is synchronous and cannot wait for the server: a first pass
/// records which kinds of names it needs, they are fetched, and a second pass uses them.
/// </summary>
internal sealed class CompletionNameProvider
{
    private readonly SortedSet<CompletionNameKind> _desired = [];
    private readonly Dictionary<CompletionNameKind, IReadOnlyList<string>> _known = [];

    public IReadOnlySet<CompletionNameKind> Wanted => _desired;

    /// <returns>Empty until the names are fetched.</returns>
    public IEnumerable<string> GetNames(CompletionNameKind kind)
    {
        _desired.Add(kind);
        return _known.GetValueOrDefault(kind) ?? [];
    }

    public void SetNames(CompletionNameKind kind, IReadOnlyList<string> names) => _known[kind] = names;
}
