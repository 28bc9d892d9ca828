using System.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gantry.Compose.Reading;

/// <summary>
/// Parses YAML into <see cref="YamlNode"/>s from the parser's events, without instantiating objects, and checks the
/// limits while reading.
/// </summary>
internal sealed class YamlParser
{
    /// <summary>
    /// Rejects unpaired surrogates, which JSON can contain: a file written from them could not be read again.
    /// </summary>
    public static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly string _file;
    private readonly Parser _parser;
    private readonly YamlSizeLimits _budget = new();
    private readonly Dictionary<string, AnchoredNode> _anchors = new(StringComparer.Ordinal);

    private YamlParser(string file, string text)
    {
        _file = file;
        _parser = new Parser(new StringReader(text));
    }

    /// <summary>
    /// Returns the documents of the text in order; null if it was rejected, with the reason in the log.
    /// </summary>
    public static IReadOnlyList<YamlNode>? Read(string file, string text, ComposeProblemCollector problems)
    {
        try
        {
            if (Utf8.GetByteCount(text) > YamlSizeLimits.MaxFileBytes)
            {
                throw new InvalidYamlException(
                    new SourcePosition(file, 1, 1),
                    "yaml_too_large",
                    $"The file is larger than {YamlSizeLimits.MaxFileBytes / (1024 * 1024)} MiB."
                );
            }

            return new YamlParser(file, text).ParseDocuments();
        }
        catch (InvalidYamlException ex)
        {
            problems.AddError(ex.At, ex.Code, ex.Message, ex.Hint);
        }
        catch (YamlException ex)
        {
            var position = new SourcePosition(file, (int)Math.Max(1, ex.Start.Line), (int)Math.Max(1, ex.Start.Column));
            if (YamlSyntaxAdvisor.FindTab(text, position) is { } tab)
                problems.AddError(
                    tab,
                    "yaml_syntax",
                    "Invalid YAML: the line starts with a tab.",
                    "YAML does not allow tabs for indentation; use spaces."
                );
            else
                problems.AddError(
                    position,
                    "yaml_syntax",
                    $"Invalid YAML: {FormatMessage(ex)}",
                    YamlSyntaxAdvisor.Suggest(text, position.Line, ex.Message)
                );
        }
        catch (EncoderFallbackException ex)
        {
            problems.AddError(
                GetPositionAt(file, text, ex.Index),
                "yaml_syntax",
                "Invalid YAML: incomplete Unicode character.",
                "Save the file as UTF-8."
            );
        }
        catch (Exception ex)
            when (ex is ArgumentException or InvalidOperationException or FormatException or OverflowException)
        {
            // The YAML library throws these for some malformed texts, for example an escape beyond Unicode.
            problems.AddError(new SourcePosition(file, 1, 1), "yaml_syntax", $"Invalid YAML: {ex.Message}");
        }

        return null;
    }

    private static SourcePosition GetPositionAt(string file, string text, int index)
    {
        var before = text.AsSpan(0, index);
        return new SourcePosition(file, before.Count('\n') + 1, index - before.LastIndexOf('\n'));
    }

    private static string FormatMessage(YamlException e)
    {
        var message = e.Message.TrimEnd();
        return message.EndsWith('.') ? message : message + ".";
    }

    private List<YamlNode> ParseDocuments()
    {
        var documents = new List<YamlNode>();
        while (_parser.MoveNext())
        {
            if (_parser.Current is not DocumentStart)
                continue;

            _budget.CountDocument(GetPosition(_parser.Current));

            // Anchors are valid only within their document.
            _anchors.Clear();
            _parser.MoveNext();
            documents.Add(ReadNode(depth: 1));
        }

        return documents;
    }

    /// <summary>Reads one node. The parser must be at its first event, and is at its last one afterwards.</summary>
    private YamlNode ReadNode(int depth)
    {
        var parsed = _parser.Current ?? throw new InvalidOperationException("unexpected end of the file");
        var position = GetPosition(parsed);
        YamlSizeLimits.CheckDepth(depth, position);
        if (parsed is AnchorAlias alias)
            return Expand(alias, position);
        if (parsed is not NodeEvent node)
            throw new InvalidYamlException(position, "yaml_syntax", "Invalid YAML: a value is missing here.");

        var name = node.Anchor.IsEmpty ? null : node.Anchor.Value;
        if (name is not null)
            _anchors[name] = AnchoredNode.Open;

        var (nodes, characters) = (_budget.Nodes, _budget.Characters);
        _budget.Consume(1, 0, position);
        var tag = YamlTagParser.ParseMergeTag(node, position);
        YamlNode read = node switch
        {
            Scalar scalar => ReadScalar(scalar, position),
            SequenceStart => ReadList(position, depth),
            _ => ReadMap(position, depth),
        };
        if (tag is not MergeTag.None)
            read = read with { Tag = tag };
        if (name is not null)
            _anchors[name] = new AnchoredNode(read, _budget.Nodes - nodes, _budget.Characters - characters);
        return read;
    }

    private YamlNode Expand(AnchorAlias alias, SourcePosition position)
    {
        if (!_anchors.TryGetValue(alias.Value.Value, out var anchored))
            throw new InvalidYamlException(
                position,
                "yaml_alias",
                $"The alias {ComposeProblemCollector.Quote("*" + alias.Value.Value)} has no anchor defined before it."
            );
        if (anchored.Node is not { } node)
            throw new InvalidYamlException(
                position,
                "yaml_alias",
                $"The alias {ComposeProblemCollector.Quote("*" + alias.Value.Value)} is used inside its own anchor."
            );

        _budget.CountAlias(position);
        _budget.Consume(anchored.Nodes, anchored.Characters, position);
        return node;
    }

    private YamlNode.Scalar ReadScalar(Scalar scalar, SourcePosition position)
    {
        _budget.Consume(0, scalar.Value.Length, position);
        return new YamlNode.Scalar(
            position,
            YamlTagParser.GetText(scalar, position),
            YamlTagParser.ResolveKind(scalar, position)
        );
    }

    private YamlNode.Sequence ReadList(SourcePosition position, int depth)
    {
        var items = new List<YamlNode>();
        while (ReadNext() is not SequenceEnd)
            items.Add(ReadNode(depth + 1));
        return new YamlNode.Sequence(position, items);
    }

    private YamlNode.Mapping ReadMap(SourcePosition position, int depth)
    {
        var entries = new List<YamlMappingEntry>();
        var keys = new Dictionary<string, SourcePosition>(StringComparer.Ordinal);
        var merged = new List<YamlNode.Mapping>();
        while (ReadNext() is var parsed and not MappingEnd)
        {
            var keyAt = GetPosition(parsed);
            var isMerge = YamlTagParser.IsMergeKey(parsed);
            var key = isMerge ? YamlNode.CreateText(keyAt, "<<") : ReadKey(depth, keyAt);
            if (!keys.TryAdd(key.Text, keyAt))
            {
                throw new InvalidYamlException(
                    keyAt,
                    "duplicate_key",
                    $"Duplicate key {ComposeProblemCollector.Quote(key.Text)}: it is already defined on line {keys[key.Text].Line}.",
                    "Remove one of them, or merge their values."
                );
            }

            ReadNext();
            var value = ReadNode(depth + 1);
            if (isMerge)
                merged.AddRange(GetMergeSources(value, keyAt));
            else
                entries.Add(new YamlMappingEntry(key.Text, keyAt, value));
        }

        // A large map may be merged into many others: growing the list step by step would double the cost.
        entries.EnsureCapacity(entries.Count + merged.Sum(m => m.Entries.Count));
        keys.EnsureCapacity(keys.Count + merged.SkipLast(1).Sum(m => m.Entries.Count));

        // The map's own members take precedence, then those of the first merged map. Nothing looks up the keys of the
        // last one.
        foreach (var (index, map) in merged.Index())
            entries.AddRange(
                index == merged.Count - 1
                    ? map.Entries.Where(e => !keys.ContainsKey(e.Key))
                    : map.Entries.Where(e => keys.TryAdd(e.Key, e.KeyPosition))
            );

        return new YamlNode.Mapping(position, entries);
    }

    private YamlNode.Scalar ReadKey(int depth, SourcePosition position) =>
        ReadNode(depth + 1) switch
        {
            YamlNode.Scalar { Kind: ScalarKind.Text } key => key,
            YamlNode.Scalar { Kind: not ScalarKind.Null } key => throw new InvalidYamlException(
                position,
                "yaml_key",
                $"Keys must be strings, but {key.Text} is {key.KindName}.",
                $"Write it in quotes: \"{key.Text}\"."
            ),
            var other => throw new InvalidYamlException(
                position,
                "yaml_key",
                $"Keys must be strings, but this one is {other.KindName}."
            ),
        };

    private static IEnumerable<YamlNode.Mapping> GetMergeSources(YamlNode value, SourcePosition position) =>
        value switch
        {
            YamlNode.Mapping map => [map],
            YamlNode.Sequence list when list.Items.All(i => i is YamlNode.Mapping) =>
                list.Items.Cast<YamlNode.Mapping>(),
            _ => throw new InvalidYamlException(
                position,
                "yaml_merge",
                $"'<<' takes a mapping or a list of mappings, but this is {value.KindName}."
            ),
        };

    private ParsingEvent ReadNext() =>
        _parser.MoveNext() && _parser.Current is { } parsed
            ? parsed
            : throw new InvalidOperationException("unexpected end of the file");

    private SourcePosition GetPosition(ParsingEvent parsed) =>
        new(_file, (int)parsed.Start.Line, (int)parsed.Start.Column);

    /// <param name="Node">Null while the anchored node is still being read.</param>
    private sealed record AnchoredNode(YamlNode? Node, int Nodes, long Characters)
    {
        public static readonly AnchoredNode Open = new(null, 0, 0);
    }
}
