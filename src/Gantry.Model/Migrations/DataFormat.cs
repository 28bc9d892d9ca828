using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gantry.Model.Migrations;

/// <summary>The form of stored objects and of a node's state files, and how older data gets it. Pure. See decision 0093.</summary>
/// <param name="migrations">The first leads from data without a version, which counts as version 0, to version 1.</param>
public sealed class DataFormat(IReadOnlyList<DataMigration> migrations)
{
    /// <summary>The format of this build. Only append to its migrations.</summary>
    public static DataFormat Current { get; } = new([UnversionedDataMigration.Create()]);

    public int Version => migrations.Count;

    /// <summary>Says why this build must not use some data.</summary>
    /// <param name="subject">Begins the sentence, for example <c>The store</c>.</param>
    /// <returns>Null unless a newer build has written it.</returns>
    public string? FindVersionProblem(string subject, int version) =>
        version > Version
            ? $"{subject} has data version {version}, but this Gantry reads only up to version {Version}. Install a newer Gantry, or see 'Return to an earlier release' in docs/upgrading.md."
            : null;

    /// <param name="version">The data version of the store.</param>
    /// <returns>Null if the object needs no change.</returns>
    /// <exception cref="JsonException">The bytes are not a JSON object.</exception>
    public byte[]? ConvertObject(int kind, byte[] json, int version)
    {
        var converters = migrations
            .Skip(version)
            .Select(migration => migration.ObjectConverters.GetValueOrDefault(kind))
            .OfType<Action<JsonObject>>();
        return Convert(json, [.. converters]);
    }

    /// <summary>Returns the patterns of the files that a data directory of this version may have in an older form.</summary>
    public IEnumerable<string> ListFilePatterns(int version) =>
        migrations.Skip(version).SelectMany(migration => migration.FileConverters.Keys).Distinct();

    /// <param name="pattern">One of <see cref="ListFilePatterns"/>.</param>
    /// <param name="version">The data version of the data directory.</param>
    /// <returns>Null if the file needs no change.</returns>
    /// <exception cref="JsonException">The bytes are not JSON.</exception>
    public byte[]? ConvertFile(string pattern, byte[] json, int version)
    {
        var converters = migrations
            .Skip(version)
            .Select(migration => migration.FileConverters.GetValueOrDefault(pattern))
            .OfType<Action<JsonNode>>();
        return Convert(json, [.. converters]);
    }

    private static byte[]? Convert<TNode>(byte[] json, List<Action<TNode>> converters)
        where TNode : JsonNode
    {
        if (converters.Count == 0)
            return null;

        var converted = JsonNode.Parse(json) as TNode ?? throw new JsonException("It is not an object.");
        var original = converted.DeepClone();
        try
        {
            foreach (var convert in converters)
                convert(converted);
        }
        catch (Exception ex) when (ex is InvalidOperationException or FormatException)
        {
            throw new JsonException($"A member has the wrong type: {ex.Message}", ex);
        }

        return JsonNode.DeepEquals(original, converted) ? null : Encoding.UTF8.GetBytes(converted.ToJsonString());
    }
}
