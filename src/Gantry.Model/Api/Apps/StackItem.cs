using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>A stack as returned by the API.</summary>
/// <param name="State">
/// <c>running</c>, <c>updating</c>, <c>degraded</c>, <c>crash loop</c>, <c>stopped</c>, <c>down</c> or <c>removing</c>.
/// </param>
/// <param name="Wanted">Tasks that should be in service, over all services.</param>
/// <param name="DeploymentId">The newest deployment; null when there was none.</param>
public sealed record StackItem(
    string Name,
    string State,
    int Revision,
    int Services,
    int Wanted,
    int InService,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    string UpdatedBy,
    string? DeploymentId
)
{
    /// <summary>Its own, and those that all its services have.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The services that the last deploy has left as they were; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? KeptServices { get; init; }

    /// <summary>The paths that deploys have declared to be configuration or data; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FileAnswer>? FileAnswers { get; init; }
}

/// <summary>The files of a stack as they were deployed.</summary>
/// <param name="Files">The compose files, in merge order.</param>
/// <param name="Named">Text files that they name, such as those of configs; never a secret's.</param>
public sealed record StackFiles(int Revision, IReadOnlyList<BundleFile> Files, IReadOnlyList<BundleFile> Named);
