using System.Globalization;
using Gantry.Model.Api;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>
/// Labels as a tree of their dotted names, in any case, as Traefik reads them. Remembers which were read.
/// </summary>
internal sealed class TraefikLabels
{
    /// <summary>Traefik's longest names have eight parts.</summary>
    private const int MaxDepth = 10;

    private readonly SortedDictionary<string, TraefikLabels> _children = new(StringComparer.OrdinalIgnoreCase);
    private (string Name, string Value)? _label;
    private bool _isRead;

    public IEnumerable<string> Names => _children.Keys;

    public bool Exists => _label is not null || _children.Count > 0;

    /// <summary>Returns the node at a dotted path below this one; an empty one if there is none.</summary>
    public TraefikLabels this[string path] =>
        path.Split('.').Aggregate(this, (node, name) => node._children.GetValueOrDefault(name) ?? new());

    /// <summary>Returns the node <c>traefik</c>. Of two labels with one name, the later one counts.</summary>
    public static TraefikLabels Parse(IEnumerable<KeyValuePair<string, string>> labels)
    {
        var root = new TraefikLabels();
        foreach (
            var (name, value) in labels.Where(label =>
                label.Key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            var leaf = name.Split('.', MaxDepth)
                .Aggregate(root, (node, part) =>
                    node._children[part] = node._children.GetValueOrDefault(part) ?? new()
                );
            leaf._label = (name, value);
        }

        return root["traefik"];
    }

    public string? ReadText()
    {
        _isRead = true;
        return _label?.Value.Trim();
    }

    public string[] ReadList() =>
        (ReadText() ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public bool? ReadFlag() =>
        ReadText() is { Length: > 0 } text ? text.ToLowerInvariant() is "true" or "t" or "1" : null;

    /// <returns>Null if the label is not a whole number of at least 0.</returns>
    public long? ReadNumber(long fallback) =>
        ReadText() is not { } text ? fallback
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : null;

    /// <returns>Null if the label is neither a duration nor a number of seconds.</returns>
    public TimeSpan? ReadDuration(string fallback) =>
        DurationParser.Parse(ReadText() ?? fallback) ?? DurationParser.Parse($"{ReadText()}s");

    /// <summary>Counts these nodes, and all below them, as read.</summary>
    public void Skip(params string[] paths)
    {
        foreach (var node in paths.SelectMany(path => this[path].Flatten()))
            node._isRead = true;
    }

    /// <summary>Returns the full names of the labels from here down that have not been read.</summary>
    public IEnumerable<string> FindUnread() =>
        Flatten().Where(node => !node._isRead).Select(node => node._label?.Name).OfType<string>();

    private IEnumerable<TraefikLabels> Flatten() => _children.Values.SelectMany(child => child.Flatten()).Prepend(this);
}
