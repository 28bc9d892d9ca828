using System.Text.Json.Serialization;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>Body of <c>PUT /v1/stacks/{name}</c>.</summary>
/// <param name="Prune">False keeps services that the file no longer names.</param>
/// <param name="Strict">Warnings cause the deploy to be refused.</param>
/// <param name="Message">The user's reason for the deploy; stored with the deployment.</param>
/// <param name="ResolveImage">When image tags are resolved to digests.</param>
public sealed record DeployRequest(
    Bundle Bundle,
    bool Prune = true,
    bool Strict = false,
    string? Message = null,
    ImageTagResolutionMode ResolveImage = ImageTagResolutionMode.Changed
)
{
    /// <summary>
    /// What the bundle lacks is taken from the deployed revision: variables, profiles and files that the compose files
    /// name. For changing a stack without the folder that it came from.
    /// </summary>
    public bool KeepsFiles { get; init; }

    /// <summary>Accepts every danger of the kind <c>empty-start</c>. The copies of the data are kept.</summary>
    public bool AllowEmptyVolumes { get; init; }

    /// <summary>Other than <c>compose</c> only for a generated file with one service. Omitted otherwise, for older servers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public StackOrigin Origin { get; init; }

    /// <summary>Replace the labels of the stack. Null keeps them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>The sources of the relative bind mounts. A dry run tells which of their chunks must be uploaded first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProjectSource>? Sources { get; init; }

    /// <summary>Paths with the answer <c>replace</c>, in addition to those of the query parameter <c>files</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ReplaceFiles { get; init; }

    /// <summary>The name of the node that has the project folder. Sources that are writable, or cannot be sent, are mounted from there.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? InPlace { get; init; }

    /// <summary>
    /// By service, the <see cref="Services.BuildSpec.InputHash"/> of the client's sources. The deploy is refused if such a service
    /// would run an image of other sources.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? BuildInputs { get; init; }

    /// <summary>The user's answer to store as <see cref="DeployInputs.UsesIgnoredOverride"/>; null if none was given.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? UsesIgnoredOverride { get; init; }

    /// <summary>The name of another stack. Each service gets the very image that the one of the same name runs there.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ImagesFrom { get; init; }

    /// <summary>Instead of deploying the selected service, runs this command once in a container of it. No revision is stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OneOffCommandRequest? Run { get; init; }
}
