using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.ProjectFiles;

namespace Gantry.Model.Api;

/// <summary>What the cluster contributes to the next deploy of a stack. A client needs it to read the files, and to build.</summary>
/// <param name="Variables">The stored variables, with their values.</param>
/// <param name="Builds">The services that would keep an image that a client has built.</param>
/// <param name="Architectures">Those of the nodes, for example <c>amd64</c>.</param>
/// <param name="UsesIgnoredOverride">Whether an override file that is not in git belongs to the stack; null until that is known.</param>
public sealed record DeployInputs(
    [property: Masked(MaskRule.Always)] IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<DeployedBuild> Builds,
    IReadOnlyList<string> Architectures,
    bool? UsesIgnoredOverride
)
{
    /// <summary>The names of the variables that the last deploy had from the project's <c>.env</c>.</summary>
    public IReadOnlyList<string> FileVariables
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The new values whose release has failed, or waits for a build; null for a removal. <see cref="Variables"/> has those that run.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string?>? NotApplied { get; init; }

    /// <summary>The large trees that the stack mounts; null unless they were asked for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<TreeOutline>? Trees { get; init; }
}

/// <summary>The built image of a service's last version that has not failed.</summary>
/// <param name="Image">Its name in the compose file.</param>
/// <param name="InputHash">See <see cref="Services.BuildSpec.InputHash"/>.</param>
public sealed record DeployedBuild(string Service, string Image, string? InputHash);
