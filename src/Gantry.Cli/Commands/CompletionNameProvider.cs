namespace Gantry.Cli.Commands;

/// <summary>
/// Names of existing objects, for completion. The parser is synchronous and cannot wait for the server: a first pass
/// records which kinds of names it needs, they are fetched, and a second pass uses them.
/// </summary>
internal sealed class CompletionNameProvider
{
    private readonly HashSet<CompletionSource> _requested = [];
    private readonly Dictionary<CompletionSource, IReadOnlyList<string>> _known = [];

    public IReadOnlySet<CompletionSource> Requested => _requested;

    /// <returns>Empty until the names are fetched.</returns>
    public IEnumerable<string> GetNames(CompletionSource source)
    {
        _requested.Add(source);
        return _known.GetValueOrDefault(source) ?? [];
    }

    public void SetNames(CompletionSource source, IReadOnlyList<string> names) => _known[source] = names;
}
