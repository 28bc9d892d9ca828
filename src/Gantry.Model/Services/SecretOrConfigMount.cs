using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>A secret or config that a container gets as a file.</summary>
/// <param name="Source">Name of the secret or config in the cluster.</param>
/// <param name="Target">Absolute path in the container.</param>
public sealed record SecretOrConfigMount(string Source, string Target)
{
    public const string SecretFolder = "/run/secrets/";

    /// <summary>Whether the container gets the secret as the environment variable <see cref="Target"/> instead.</summary>
    public bool IsVariable { get; init; }

    /// <summary>The version that the container gets. 0 until a deploy has chosen one.</summary>
    public int Version { get; init; }

    /// <summary>
    /// Labels of the service, for a value that is a template: see <see cref="SecretOrConfigTemplate"/>. Null: the value
    /// is copied unchanged.
    /// </summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string>? TemplateLabels { get; init; }

    /// <summary>The plug-in that the task's node asks for the value. Null: the cluster stores the value.</summary>
    public SecretDriver? Driver { get; init; }

    /// <summary>Owner of the file: a number, or a user name in the image. Null is user 0 of the container.</summary>
    public string? Uid { get; init; }

    /// <summary>Like <see cref="Uid"/>, for the group.</summary>
    public string? Gid { get; init; }

    /// <summary>
    /// Permission bits. Null is 0444: readable by everybody, because many images run as a user of their own.
    /// </summary>
    public int? Mode { get; init; }
}

/// <summary>
/// A secret provider plug-in of the Docker Engine, and the parameters that it receives in addition to the task.
/// </summary>
/// <param name="SecretLabels">
/// The secret's labels and its <c>driver_opts</c>: the plug-in protocol has no field for options.
/// </param>
public sealed record SecretDriver(
    string Name,
    [property: Masked(MaskRule.UnlessLiteral)] IReadOnlyDictionary<string, string> SecretLabels,
    [property: Masked(MaskRule.UnlessLiteral)] IReadOnlyDictionary<string, string> ServiceLabels
);
