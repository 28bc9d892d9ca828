namespace Gantry.Compose.Reading;

/// <summary>
/// Limits how much a project can grow through variables, <c>extends</c> and <c>include</c>, which can make a small
/// bundle huge. All of them share the same limits.
/// </summary>
internal sealed class ComposeExpansionLimits
{
    // The limit for all values together. Each value also has its own limit.
    public const long MaxCharacters = 8L * 1024 * 1024;
    public const int MaxNodes = 500_000;

    // A file is read again each time that it is included, with other variables.
    public const int MaxIncludedNodes = 200_000;

    // Files that include each other in layers double with every layer; the largest real project that we know has about
    // thirty.
    public const int MaxIncludes = 200;

    private long _characters;
    private int _nodes;
    private int _includedNodes;
    private int _includes;

    public bool HasCharacters => _characters <= MaxCharacters;

    public bool HasNodes => _nodes < MaxNodes && _includedNodes < MaxIncludedNodes;

    public bool HasIncludes => _includes <= MaxIncludes;

    /// <returns>False if the limit is exceeded.</returns>
    public bool TryAddCharacters(int count)
    {
        _characters += count;
        return HasCharacters;
    }

    /// <returns>False if the limit is exceeded.</returns>
    public bool TryAddNodes(YamlNode node)
    {
        _nodes += Count(node, MaxNodes - _nodes);
        return HasNodes;
    }

    /// <returns>False if the limit is exceeded.</returns>
    public bool TryAddIncludedNodes(YamlNode node)
    {
        _includedNodes += Count(node, MaxIncludedNodes - _includedNodes);
        return HasNodes;
    }

    /// <returns>False if the limit is exceeded.</returns>
    public bool TryAddInclude()
    {
        _includes++;
        return HasIncludes;
    }

    // Stops counting once the limit is exceeded.
    private static int Count(YamlNode node, int max)
    {
        var count = 1;
        var children = node switch
        {
            YamlNode.Mapping map => map.Entries.Select(e => e.Value),
            YamlNode.Sequence list => list.Items,
            _ => [],
        };
        foreach (var child in children)
        {
            if (count >= max)
                break;
            count += Count(child, max - count);
        }

        return count;
    }
}
