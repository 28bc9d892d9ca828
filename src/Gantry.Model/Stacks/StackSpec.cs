using System.Text.Json.Serialization;
using Gantry.Model.Configs;
using Gantry.Model.Networks;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Model.Stacks;

/// <summary>
/// The parsed content of compose files, with every name resolved. Created by Gantry.Compose, stored in
/// <see cref="StackRevision"/>.
/// </summary>
public sealed record StackSpec(
    string Name,
    IReadOnlyList<ServiceSpec> Services,
    IReadOnlyList<NetworkSpec> Networks,
    IReadOnlyList<VolumeSpec> Volumes
)
{
    /// <summary>Containers have this label only in a stack with a <see cref="Node"/>. See decision 0011.</summary>
    public const string ComposeServiceLabel = "com.docker.compose.service";

    public IReadOnlyList<SecretSpec> Secrets
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The paths under <c>x-gantry.files</c>; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FileAnswer>? FileAnswers { get; init; }

    public IReadOnlyList<ConfigSpec> Configs
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The names of the services that the files have besides <see cref="Services"/>: of other profiles, or not selected.</summary>
    [JsonIgnore]
    public IReadOnlyList<string>? OmittedServices { get; init; }

    /// <summary>With a selection: the relative mounts that a deploy of the whole file would have.</summary>
    [JsonIgnore]
    public IReadOnlyList<Mount>? WholeFileMounts { get; init; }

    /// <summary>The node of <c>x-gantry.node</c>, for which each service has a constraint. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Node { get; init; }

    /// <summary>The paths of the project whose encrypted files may be mounted as they are. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? EncryptedPaths { get; init; }
}
