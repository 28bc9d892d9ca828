using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>How an image is built from source. Only clients build; the server just stores this section.</summary>
/// <param name="Context">A URL, or a folder as written in the file, relative to the project folder.</param>
public sealed record BuildSpec(string Context)
{
    private const string ServicePrefix = "service:";

    /// <summary>
    /// True when the file names no image: then the image is called <c>STACK-SERVICE</c>, and does not exist until it is
    /// built.
    /// </summary>
    public bool IsOnlySource { get; init; }

    /// <summary>
    /// The hash of the context, the Dockerfile and the arguments that the service's image was built from. A deploy sets it.
    /// Null if that is unknown.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? InputHash { get; init; }

    /// <summary>Path in the context. Null is <c>Dockerfile</c>.</summary>
    public string? Dockerfile { get; init; }

    /// <summary>The Dockerfile's text, instead of a file.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public string? DockerfileInline { get; init; }

    /// <summary>The build arguments. Null values are taken from the builder's environment.</summary>
    [Masked(MaskRule.Always)]
    public IReadOnlyDictionary<string, string?> Args
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string?>.Empty;
    } = ReadOnlyDictionary<string, string?>.Empty;

    /// <summary>The stage to stop at. Null is the last.</summary>
    public string? Target { get; init; }

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Further names of the image.</summary>
    public IReadOnlyList<string> Tags
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<string> CacheFrom
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<string> CacheTo
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Additional sources that the Dockerfile may copy from, by the names that it uses: folders, images, or the images
    /// of services.
    /// </summary>
    public IReadOnlyDictionary<string, string> AdditionalContexts
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Secrets of the build, by the ids that the Dockerfile uses to mount them.</summary>
    public IReadOnlyList<BuildSecret> Secrets
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>SSH agents and keys: <c>default</c>, or <c>ID=PATH</c>.</summary>
    public IReadOnlyList<string> Ssh
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><c>host:ip</c> entries for the build steps.</summary>
    public IReadOnlyList<string> ExtraHosts
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<string> Platforms
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<Ulimit> Ulimits
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Network of the build steps: <c>host</c>, <c>none</c> or a network of the engine. Null is the engine's default.
    /// </summary>
    public string? Network { get; init; }

    /// <summary>0 is the engine's default.</summary>
    public long ShmSizeBytes { get; init; }

    /// <summary>Pull base images even when they are present.</summary>
    public bool Pull { get; init; }

    public bool NoCache { get; init; }

    /// <summary>Stages that are built without cache.</summary>
    public IReadOnlyList<string> NoCacheFilter
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Build steps get full root privileges on the machine: the entitlement <c>security.insecure</c>.
    /// </summary>
    public bool Privileged { get; init; }

    /// <summary>Additional privileges of the build steps, as named by BuildKit.</summary>
    public IReadOnlyList<string> Entitlements
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Whether and how to attest the build's provenance, in BuildKit's format.</summary>
    public string? Provenance { get; init; }

    /// <summary>Whether and how to attest the image's contents, in BuildKit's format.</summary>
    public string? Sbom { get; init; }

    /// <summary>
    /// The service whose image is used as an additional context (<c>service:NAME</c>); null for other contexts.
    /// </summary>
    public static string? GetContextService(string context) =>
        context.StartsWith(ServicePrefix, StringComparison.Ordinal) ? context[ServicePrefix.Length..] : null;
}

/// <summary>A secret that build steps may read; it is not stored in any layer of the image.</summary>
/// <param name="Source">Name of the secret in the cluster.</param>
/// <param name="Id">The id that the Dockerfile uses to mount it.</param>
public sealed record BuildSecret(string Source, string Id);
