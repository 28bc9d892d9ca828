using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gantry.Compose.Editing;

/// <summary>A YAML node as it is written: where it stands in the text, and in which style. Aliases are not expanded.</summary>
/// <param name="Start">The index of its first character.</param>
/// <param name="End">The index after its last character that is not white space.</param>
internal sealed record YamlSpan(YamlSpanKind Kind, int Start, int End)
{
    /// <summary>Whether a collection is written in brackets or braces.</summary>
    public bool IsFlow { get; private init; }

    /// <summary>The items of a sequence, or the keys and values of a mapping in turns.</summary>
    public IReadOnlyList<YamlSpan> Children { get; private init; } = [];

    private string? Text { get; init; }

    /// <summary>Returns the first document of a text that is valid YAML; null if it has none.</summary>
    public static YamlSpan? Parse(string text)
    {
        var parser = new Parser(new StringReader(text));
        parser.Consume<StreamStart>();
        return parser.TryConsume<DocumentStart>(out _) ? Read(parser, text) : null;
    }

    /// <summary>Returns the key and the value of a mapping's own member; null if there is none.</summary>
    public (YamlSpan Key, YamlSpan Value)? Find(string key)
    {
        for (var i = 0; Kind == YamlSpanKind.Mapping && i < Children.Count; i += 2)
        {
            if (Children[i].Text == key)
                return (Children[i], Children[i + 1]);
        }

        return null;
    }

    private static YamlSpan Read(Parser parser, string text)
    {
        var first = parser.Consume<ParsingEvent>();
        var (start, end) = ((int)first.Start.Index, (int)first.End.Index);
        return first switch
        {
            Scalar { Value: "", Style: ScalarStyle.Plain } => new(YamlSpanKind.Empty, end, end),
            // A block scalar ends after the line breaks that follow it.
            Scalar scalar => new(YamlSpanKind.Scalar, start, text.AsSpan(0, end).TrimEnd().Length)
            {
                Text = scalar.Value,
            },
            SequenceStart list => ReadChildren(YamlSpanKind.Sequence, list.Style == SequenceStyle.Flow),
            MappingStart map => ReadChildren(YamlSpanKind.Mapping, map.Style == MappingStyle.Flow),
            _ => new(YamlSpanKind.Alias, start, end),
        };

        YamlSpan ReadChildren(YamlSpanKind kind, bool isFlow)
        {
            List<YamlSpan> children = [];
            while (parser.Current is not (SequenceEnd or MappingEnd))
                children.Add(Read(parser, text));
            var closing = (int)parser.Consume<ParsingEvent>().Start.Index;
            return new(kind, start, isFlow ? closing + 1 : children[^1].End) { IsFlow = isFlow, Children = children };
        }
    }
}

internal enum YamlSpanKind
{
    /// <summary>A key or a dash without a value.</summary>
    Empty,
    Scalar,
    Alias,
    Sequence,
    Mapping,
}
