using System.Collections.Immutable;
using System.Text.Json;

namespace Gantry.Worker.Docker;

/// <summary>
/// Filters a list or an event stream. Values of one key are alternatives, except labels, which must all match.
/// </summary>
internal sealed record EngineObjectFilter
{
    public static readonly EngineObjectFilter None = new();

    public ImmutableSortedDictionary<string, ImmutableList<string>> Terms { get; private init; } =
        ImmutableSortedDictionary.Create<string, ImmutableList<string>>(StringComparer.Ordinal);

    /// <param name="label"><c>key</c> or <c>key=value</c>.</param>
    public static EngineObjectFilter FromLabel(string label) => None.With("label", label);

    public EngineObjectFilter With(string key, string value) =>
        this with
        {
            Terms = Terms.SetItem(key, Terms.GetValueOrDefault(key, []).Add(value)),
        };

    /// <returns>The <c>filters</c> query value; null if there is nothing to filter.</returns>
    public string? ToQuery()
    {
        if (Terms.IsEmpty)
            return null;
        return JsonSerializer.Serialize(
            Terms.ToDictionary(t => t.Key, t => (IReadOnlyList<string>)t.Value),
            DockerJsonContext.Default.FilterTerms
        );
    }
}
