using System.Diagnostics.CodeAnalysis;
using Gantry.Compose.Reading;
using Gantry.Model.Api;

namespace Gantry.Compose.Values;

/// <summary>A YAML node with its path, for messages, and the log for its problems.</summary>
/// <param name="Path">The key path as shown in messages: <c>services.web.ports[0]</c>.</param>
internal readonly record struct YamlValue(YamlNode Node, string Path, ComposeProblemCollector Log)
{
    public SourcePosition Position => Node.Position;

    public void ReportError(string code, string message, string? hint = null) =>
        Log.AddError(Position, code, message, hint);

    public void ReportMissingFile(string path, string message, string hint) =>
        Log.AddMissingFile(Position, PathNormalizer.Clean(path), message, hint);

    public YamlValue GetMember(YamlMappingEntry entry) =>
        new(entry.Value, Path.Length == 0 ? entry.Key : $"{Path}.{entry.Key}", Log);

    /// <summary>Returns the members of a mapping; none, and a problem, if it is not a mapping.</summary>
    public IEnumerable<(YamlMappingEntry Entry, YamlValue Value)> ReadMembers()
    {
        if (Node.IsNull)
            yield break;
        if (Node is not YamlNode.Mapping map)
        {
            ReportExpectedMapping();
            yield break;
        }

        foreach (var entry in map.Entries)
            yield return (entry, GetMember(entry));
    }

    /// <summary>Returns the items of a list; none, and a problem, if it is not a list.</summary>
    public IEnumerable<YamlValue> ReadItems()
    {
        if (Node.IsNull)
            yield break;
        if (Node is not YamlNode.Sequence list)
        {
            ReportTypeMismatch(
                "a list",
                Node switch
                {
                    YamlNode.Mapping { Entries: [{ Value: YamlNode.Scalar only } first, ..] }
                        when Key is "volumes" or "ports" or "extra_hosts" =>
                        $"Write each entry on its own line with a dash: - {first.Key}{(only.IsNull ? "" : ":" + only.Text)}",
                    YamlNode.Scalar { Text.Length: < 60 } text => $"Write it as a list: [\"{text.Text}\"]",
                    _ => null,
                }
            );
            yield break;
        }

        for (var i = 0; i < list.Items.Count; i++)
            yield return new YamlValue(list.Items[i], $"{Path}[{i}]", Log);
    }

    private string Key => Path[(Path.LastIndexOf('.') + 1)..];

    // Some mappings may be written as lists of their keys; those were already converted to mappings.
    private void ReportExpectedMapping()
    {
        var isAlsoList =
            Key is "networks" or "depends_on" or "labels" or "environment" or "sysctls" or "annotations"
            && Path.Contains('.');
        ReportTypeMismatch(
            isAlsoList ? "a list or a mapping" : "a mapping",
            Node switch
            {
                YamlNode.Scalar { Text.Length: < 60 } text when isAlsoList => $"Write it as a list: [\"{text.Text}\"]",
                YamlNode.Scalar { Kind: ScalarKind.Text, Text.Length: < 60 } text
                    when Path.Split('.') is ["services", _] => $"To run this image: {{image: \"{text.Text}\"}}",
                YamlNode.Scalar { Kind: ScalarKind.Text, Text.Length: < 60 } text
                    when Path is "networks" or "volumes" =>
                    $"Write it on its own line below, followed by a colon: {text.Text}:",
                YamlNode.Sequence { Items: [YamlNode.Mapping { Entries: [{ Key.Length: < 60 } first, ..] }, ..] } =>
                    $"Leave out the dash before each name: {first.Key}:",
                YamlNode.Sequence { Items: [YamlNode.Scalar { Text.Length: < 60 } item, ..] } =>
                    $"Write each name with a colon instead of a dash: {item.Text}:",
                _ => null,
            }
        );
    }

    public void ReportTypeMismatch(string expected, string? hint = null) =>
        ReportError("wrong_type", $"{Path} must be {expected}, but it is {Node.KindName}.", hint);

    /// <summary>Returns a text. Numbers and booleans must be quoted, as the specification demands.</summary>
    public string? ReadString()
    {
        if (Node is YamlNode.Scalar { Kind: ScalarKind.Text } scalar)
            return scalar.Text;
        ReportTypeMismatch(
            "text",
            Node is YamlNode.Scalar { Kind: not ScalarKind.Null } other
                ? $"Write it in quotes: \"{other.Text}\"."
                : null
        );
        return null;
    }

    /// <summary>Returns a text that is not empty.</summary>
    public string? ReadNonEmptyString()
    {
        if (ReadString() is not { } text)
            return null;
        if (text.Length > 0)
            return text;
        ReportError("empty_value", $"{Path} is empty.");
        return null;
    }

    /// <summary>Returns a text; null if it is empty, as an unset variable leaves it.</summary>
    public string? ReadOptionalString() => ReadString() is { Length: > 0 } text ? text : null;

    /// <summary>True for the empty text that an unset variable leaves.</summary>
    public bool IsEmptyText => Node is YamlNode.Scalar { Kind: ScalarKind.Text, Text.Length: 0 };

    /// <summary>Returns a text, a number as written, or a boolean in lower case.</summary>
    public string? ReadScalar()
    {
        if (Node is YamlNode.Scalar { Kind: not ScalarKind.Null } scalar)
            return scalar.Kind is ScalarKind.Bool ? scalar.Text.ToLowerInvariant() : scalar.Text;
        ReportTypeMismatch("text");
        return null;
    }

    public bool? ReadBool()
    {
        if (Node is not YamlNode.Scalar scalar)
        {
            ReportTypeMismatch("true or false");
            return null;
        }

        switch (scalar.Text.ToLowerInvariant())
        {
            case "true":
                return true;
            case "false":
                return false;
            case "y" or "yes" or "on":
                Log.Warn(
                    Position,
                    "old_boolean",
                    $"{Path}: {ComposeProblemCollector.Quote(scalar.Text)} is read as true.",
                    "Write true."
                );
                return true;
            case "n" or "no" or "off":
                Log.Warn(
                    Position,
                    "old_boolean",
                    $"{Path}: {ComposeProblemCollector.Quote(scalar.Text)} is read as false.",
                    "Write false."
                );
                return false;
            default:
                ReportError(
                    "bad_boolean",
                    $"{Path} must be true or false, but it is {ComposeProblemCollector.Quote(scalar.Text)}."
                );
                return null;
        }
    }

    public int? ReadInt(int min = 0)
    {
        if (ReadLong(min) is not { } value)
            return null;
        if (value <= int.MaxValue)
            return (int)value;
        ReportError("bad_number", $"{Path} is too large: {value}.");
        return null;
    }

    public int? ReadIntInRange(int min, int max)
    {
        if (
            Node is YamlNode.Scalar scalar
            && NumberParser.TryInteger(scalar.Text, out var number)
            && number >= min
            && number <= max
        )
            return (int)number;
        ReportError("bad_number", $"{Path} must be a whole number from {min} to {max}, but it is {Shown}.");
        return null;
    }

    public long? ReadLong(long min = 0)
    {
        if (Node is YamlNode.Scalar scalar && NumberParser.TryInteger(scalar.Text, out var number))
        {
            if (number >= min)
                return number;
            ReportError("bad_number", $"{Path} must be {min} or more, but it is {number}.");
            return null;
        }

        ReportError("bad_number", $"{Path} must be a whole number, but it is {Shown}.", "For example 3.");
        return null;
    }

    public TimeSpan? ReadDuration()
    {
        if (Node is YamlNode.Scalar scalar && DurationParser.Parse(scalar.Text) is { } duration)
        {
            if (duration == TimeSpan.Zero || duration >= TimeSpan.FromMilliseconds(1))
                return duration;
            ReportError("bad_duration", $"{Path} must be 0 or at least 1ms, but it is {Shown}.");
            return null;
        }

        var isNumber = Node is YamlNode.Scalar { Kind: ScalarKind.Integer or ScalarKind.Float };
        ReportError(
            "bad_duration",
            $"{Path} must be a duration, but it is {Shown}.",
            isNumber
                ? $"Add a unit, for example {Shown.Trim('\'')}s."
                : (Node is YamlNode.Scalar other ? MisspelledUnitAdvisor.SuggestDuration(other.Text) : null)
                    ?? "For example 30s, 1m30s or 500ms."
        );
        return null;
    }

    public long? ReadByteSize()
    {
        if (Node is YamlNode.Scalar scalar && ByteSizeParser.Parse(scalar.Text) is { } bytes)
            return bytes;
        ReportError(
            "bad_size",
            $"{Path} must be a size in bytes, but it is {Shown}.",
            (Node is YamlNode.Scalar other ? MisspelledUnitAdvisor.SuggestSize(other.Text) : null)
                ?? "For example 512m or 2gb."
        );
        return null;
    }

    public long? ReadCpuNanos()
    {
        if (Node is YamlNode.Scalar scalar && NumberParser.ParseCpuNanos(scalar.Text) is { } nanos)
            return nanos;
        ReportError("bad_number", $"{Path} must be a number of CPUs, but it is {Shown}.", "For example 0.5.");
        return null;
    }

    /// <summary>Reads one of several words, in lower case as in the specification.</summary>
    /// <param name="advice">A hint to show if the text resembles none of the choices.</param>
    public bool TryChoice<T>(
        IReadOnlyDictionary<string, T> choices,
        [MaybeNullWhen(false)] out T chosen,
        string? advice = null
    )
    {
        chosen = default;
        if (
            Node is YamlNode.Scalar { Kind: not ScalarKind.Null } scalar
            && choices.TryGetValue(scalar.Text, out chosen)
        )
            return true;
        var words = choices.Keys.Order(StringComparer.Ordinal).ToList();
        var suggestion = Node is YamlNode.Scalar { Text: var text } ? SpellingAdvisor.FindNearest(text, words) : null;
        ReportError(
            "bad_choice",
            $"{Path} must be one of {string.Join(", ", words)}, but it is {Shown}.",
            suggestion is null ? advice : $"Did you mean `{suggestion}`?"
        );
        return false;
    }

    /// <summary>Returns the texts of a list, or a single text as a list.</summary>
    public IReadOnlyList<string> ReadStringList()
    {
        var words = new List<string>();
        foreach (var item in Node is YamlNode.Scalar { Kind: not ScalarKind.Null } ? [this] : ReadItems())
        {
            if (item.ReadNonEmptyString() is { } word)
                words.Add(word);
        }

        return words;
    }

    /// <summary>Returns a mapping of texts, such as labels or options. Null values become empty.</summary>
    public IReadOnlyDictionary<string, string> ReadStringMap()
    {
        var texts = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (entry, value) in ReadMembers())
        {
            if (entry.Key.Length == 0)
                Log.AddError(entry.KeyPosition, "empty_value", $"{Path} has an entry without a name.");
            else if (entry.Value.IsNull)
                texts[entry.Key] = "";
            else if (value.ReadScalar() is { } text)
                texts[entry.Key] = text;
        }

        return texts;
    }

    public string Shown =>
        Node is YamlNode.Scalar { Kind: not ScalarKind.Null } scalar
            ? ComposeProblemCollector.Quote(scalar.Text)
            : Node.KindName;
}
