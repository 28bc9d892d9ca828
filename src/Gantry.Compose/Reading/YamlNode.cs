namespace Gantry.Compose.Reading;

/// <summary>
/// A YAML document as a tree with the source position of every part. Aliases are expanded: they share nodes.
/// </summary>
internal abstract record YamlNode
{
    private YamlNode(SourcePosition position) => Position = position;

    public SourcePosition Position { get; init; }

    public MergeTag Tag { get; init; }

    public bool IsNull => this is Scalar { Kind: ScalarKind.Null };

    /// <summary>Name of this kind of node in messages.</summary>
    public string KindName =>
        this switch
        {
            Mapping => "a mapping",
            Sequence => "a list",
            Scalar { Kind: ScalarKind.Null } => "empty",
            Scalar { Kind: ScalarKind.Bool } => "a boolean",
            Scalar { Kind: ScalarKind.Integer or ScalarKind.Float } => "a number",
            _ => "text",
        };

    public static Scalar CreateText(SourcePosition position, string text) => new(position, text, ScalarKind.Text);

    public static Scalar CreateBool(SourcePosition position, bool value) =>
        new(position, value ? "true" : "false", ScalarKind.Bool);

    public static Scalar CreateNull(SourcePosition position) => new(position, "", ScalarKind.Null);

    /// <param name="Text">The text as written, without quotes.</param>
    internal sealed record Scalar(SourcePosition Position, string Text, ScalarKind Kind) : YamlNode(Position);

    internal sealed record Sequence(SourcePosition Position, IReadOnlyList<YamlNode> Items) : YamlNode(Position);

    internal sealed record Mapping(SourcePosition Position, IReadOnlyList<YamlMappingEntry> Entries)
        : YamlNode(Position)
    {
        public YamlNode? this[string key] => Find(key)?.Value;

        public YamlMappingEntry? Find(string key)
        {
            foreach (var entry in Entries)
            {
                if (entry.Key == key)
                    return entry;
            }

            return null;
        }

        /// <summary>Returns the map with a member replaced in place, or added at the end.</summary>
        public Mapping With(string key, SourcePosition position, YamlNode value)
        {
            var entries = new List<YamlMappingEntry>(Entries);
            var index = entries.FindIndex(e => e.Key == key);
            if (index < 0)
                entries.Add(new YamlMappingEntry(key, position, value));
            else
                entries[index] = entries[index] with { Value = value };
            return this with { Entries = entries };
        }

        public Mapping Without(string key) =>
            Find(key) is null ? this : this with { Entries = [.. Entries.Where(e => e.Key != key)] };
    }
}
