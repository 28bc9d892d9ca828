using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>
/// The long syntax of docker's options: <c>key=value</c>, separated by commas. A field with a comma is in double quotes.
/// Reading a field consumes it, so that the rest can be refused.
/// </summary>
internal sealed partial class FieldList(string text)
{
    private readonly List<(string Key, string? Value)> _fields =
    [
        .. FieldRegex()
            .Matches(text)
            .Select(match => match.Groups["field"].Value.Replace("\"\"", "\"", StringComparison.Ordinal).Split('=', 2))
            .Select(parts => (parts[0].Trim().ToLowerInvariant(), parts.ElementAtOrDefault(1))),
    ];

    /// <summary>Parses the long syntax, or the short one, which is the value of one key.</summary>
    public static FieldList Parse(string text, string shortKey) =>
        new(text.Contains('=') ? text : $"{shortKey}={text}");

    /// <exception cref="FormatException">There is no equals sign.</exception>
    public static (string Key, string Value) SplitPair(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } key, var value]
            ? (key, value)
            : throw new FormatException("expected KEY=VALUE.");

    /// <param name="keys">The name of the field, and its synonyms.</param>
    /// <exception cref="FormatException">A field has no value.</exception>
    public List<string> TakeAll(params string[] keys) =>
        [.. Remove(keys).Select(value => value ?? throw new FormatException($"'{keys[0]}' needs a value."))];

    /// <inheritdoc cref="TakeAll"/>
    public string? Take(params string[] keys) => TakeAll(keys).LastOrDefault();

    /// <inheritdoc cref="TakeAll"/>
    public string TakeRequired(params string[] keys) =>
        Take(keys) ?? throw new FormatException($"'{keys[0]}' is missing.");

    /// <summary>Reads fields that are <c>key=NAME=VALUE</c>.</summary>
    public JsonObject TakeMap(string key)
    {
        var map = new JsonObject();
        foreach (var parts in TakeAll(key).Select(pair => pair.Split('=', 2)))
            map[parts[0]] = SingleServiceFile.Quote(parts.ElementAtOrDefault(1) ?? "");
        return map;
    }

    /// <summary>Reads a field that is true if it has no value.</summary>
    public bool TakeSwitch(params string[] keys) =>
        Remove(keys) is [.., var value]
        && value?.ToLowerInvariant() switch
        {
            null or "true" or "1" => true,
            "false" or "0" => false,
            _ => throw new FormatException($"'{keys[0]}' must be true or false."),
        };

    /// <summary>Moves a field into a mapping, if it is present.</summary>
    public void MoveTo(JsonObject map, string mapKey, params string[] keys)
    {
        if (Take(keys.Length > 0 ? keys : [mapKey]) is { } value)
            map[mapKey] = SingleServiceFile.Quote(value);
    }

    /// <exception cref="FormatException">A field was not read.</exception>
    public void RejectRest()
    {
        if (_fields is [var (key, _), ..])
            throw new FormatException($"'{key}' is not supported here.");
    }

    private List<string?> Remove(string[] keys)
    {
        var values = _fields.Where(f => keys.Contains(f.Key)).Select(f => f.Value).ToList();
        _fields.RemoveAll(f => keys.Contains(f.Key));
        return values;
    }

    [GeneratedRegex("\"(?<field>(?:[^\"]|\"\")*)\"|(?<field>[^,]+)")]
    private static partial Regex FieldRegex();
}
