using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Model.Nodes;

/// <summary>Amounts by kind. Compared by value, so that facts that are reported again equal the known ones.</summary>
[JsonConverter(typeof(GenericResourceDictionaryConverter))]
public sealed class GenericResourceDictionary : IReadOnlyDictionary<string, long>, IEquatable<GenericResourceDictionary>
{
    public static readonly GenericResourceDictionary None = new([]);

    private readonly SortedDictionary<string, long> _counts;

    private GenericResourceDictionary(SortedDictionary<string, long> counts) => _counts = counts;

    public int Count => _counts.Count;

    public IEnumerable<string> Keys => _counts.Keys;

    public IEnumerable<long> Values => _counts.Values;

    /// <summary>0 for a kind that is not listed.</summary>
    public long this[string key] => _counts.GetValueOrDefault(key);

    /// <summary>Amounts of a kind that is listed twice are added.</summary>
    public static GenericResourceDictionary Create(IEnumerable<(string Kind, long Count)> counts)
    {
        var sums = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var (kind, count) in counts)
            sums[kind] = sums.GetValueOrDefault(kind) + count;
        return sums.Count == 0 ? None : new GenericResourceDictionary(sums);
    }

    public bool ContainsKey(string key) => _counts.ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out long value) => _counts.TryGetValue(key, out value);

    public IEnumerator<KeyValuePair<string, long>> GetEnumerator() => _counts.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public bool Equals(GenericResourceDictionary? other) => other is not null && _counts.SequenceEqual(other._counts);

    public override bool Equals(object? obj) => Equals(obj as GenericResourceDictionary);

    public override int GetHashCode() => _counts.Count;

    public override string ToString() => string.Join(", ", _counts.Select(c => $"{c.Key}={c.Value}"));
}
