using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Stacks;

/// <summary>
/// Compose files and everything that they need, collected by a client, so that the server never opens a path named in a
/// request.
/// </summary>
/// <param name="ComposeFiles">In merge order.</param>
/// <param name="Files">
/// Other files, by the path used in the compose text, relative to the project folder: env files, includes.
/// </param>
/// <param name="Variables">
/// For interpolation: only the variables that the files use, from the environment and <c>.env</c>.
/// </param>
/// <param name="Profiles">Active profiles.</param>
public sealed record Bundle(
    IReadOnlyList<BundleFile> ComposeFiles,
    IReadOnlyList<BundleFile> Files,
    [property: Masked(MaskRule.Always)] IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<string> Profiles
)
{
    /// <summary>
    /// Absolute path of the project folder on the client. Needed for bind mounts with a relative source such as
    /// <c>./data</c>, which are refused without it; the server never opens it.
    /// </summary>
    public string? ProjectDirectory { get; init; }

    /// <summary>
    /// The env file among <see cref="Files"/> whose variables replace those of <see cref="Variables"/>. Null if the
    /// client has read its <c>.env</c> itself, as the command line does.
    /// </summary>
    public string? EnvFile { get; init; }

    /// <summary>The variables that the cluster keeps for the stack. The server sets them, whatever a request says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? StoredVariables { get; init; }

    /// <summary>What was changed in the cluster since a folder's deploy; null if nothing was. The server sets it, whatever a request says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FileEdits? Edits { get; init; }

    /// <summary>The <see cref="Variables"/> from the shell or <c>--env-file</c>. Only these take precedence over stored ones.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OverridingVariables { get; init; }

    /// <summary>For each of the <see cref="Variables"/> whose line in an env file refers to others, their names.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? DerivedVariables { get; init; }

    /// <summary>Ids (<c>sha256:…</c>) of the images that the client built, by service.</summary>
    public IReadOnlyDictionary<string, string> BuiltImages
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// Ids of images that the client's docker has under the name in the file and that come from no registry, by
    /// service.
    /// </summary>
    public IReadOnlyDictionary<string, string> LocalImages
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The client's credentials for the registries of the images.</summary>
    public IReadOnlyList<RegistryLogin> RegistryLogins
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Null for all services of the active profiles.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServiceSelection? Selection { get; init; }

    /// <summary>Whether the server reads it for a preview.</summary>
    public bool IsForPreview() => StoredVariables?.ContainsKey(StackPreview.HostVariable) is true;
}
