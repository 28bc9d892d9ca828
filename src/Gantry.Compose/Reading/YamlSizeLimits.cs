namespace Gantry.Compose.Reading;

/// <summary>
/// Limits the size of a YAML text. Aliases count as if they were expanded: a YAML bomb is small before that, and every
/// later stage walks the expanded tree.
/// </summary>
internal sealed class YamlSizeLimits
{
    public const int MaxFileBytes = 4 * 1024 * 1024;

    private const int MaxDepth = 100;
    private const int MaxDocuments = 100;
    private const int MaxAliases = 10_000;
    private const int MaxNodes = 500_000;

    // Eight times the largest file: no real file repeats its whole content more often.
    private const long MaxCharacters = 8L * MaxFileBytes;

    private int _aliases;
    private int _documents;

    /// <summary>Nodes read so far, with aliases expanded.</summary>
    public int Nodes { get; private set; }

    /// <summary>Characters read so far, with aliases expanded.</summary>
    public long Characters { get; private set; }

    public static void CheckDepth(int depth, SourcePosition position)
    {
        if (depth > MaxDepth)
            throw new InvalidYamlException(
                position,
                "yaml_too_deep",
                $"Lists and mappings are nested more than {MaxDepth} deep."
            );
    }

    public void CountAlias(SourcePosition position)
    {
        if (++_aliases > MaxAliases)
            throw new InvalidYamlException(
                position,
                "yaml_too_large",
                $"The file has more than {MaxAliases:N0} YAML aliases (*name)."
            );
    }

    public void CountDocument(SourcePosition position)
    {
        if (++_documents > MaxDocuments)
            throw new InvalidYamlException(
                position,
                "yaml_too_large",
                $"The file has more than {MaxDocuments} documents."
            );
    }

    public void Consume(int nodes, long characters, SourcePosition position)
    {
        Nodes += nodes;
        Characters += characters;
        if (Nodes > MaxNodes || Characters > MaxCharacters)
        {
            throw new InvalidYamlException(
                position,
                "yaml_too_large",
                $"The file is too large once its YAML aliases (*name) are expanded: the limit is {MaxNodes:N0} values or {MaxCharacters / (1024 * 1024)} MiB of text."
            );
        }
    }
}
