using Gantry.Model.Stacks;

namespace Gantry.Compose.Reading;

/// <summary>
/// Caches parsed YAML files, because a client scans the files twice for references before it reads them. Nodes are
/// immutable, so sharing them is safe. Not thread-safe.
/// </summary>
public sealed class ParsedYamlCache
{
    private readonly Dictionary<BundleFile, IReadOnlyList<YamlNode>> _documents = new(
        ReferenceEqualityComparer.Instance
    );

    /// <summary>
    /// Returns the documents of the file; null if it is not valid YAML, and the reason is then logged on each call.
    /// </summary>
    internal IReadOnlyList<YamlNode>? Read(BundleFile file, ComposeProblemCollector problems)
    {
        if (_documents.TryGetValue(file, out var known))
            return known;
        if (YamlParser.Read(file.Path, file.Content, problems) is not { } documents)
            return null;
        return _documents[file] = documents;
    }
}
