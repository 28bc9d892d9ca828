using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The engine's info about itself and its host.</summary>
internal sealed record EngineInfo
{
    [JsonPropertyName("ID")]
    public string? Id { get; init; }

    /// <summary>Hostname.</summary>
    public string? Name { get; init; }

    public string? ServerVersion { get; init; }

    public string? OperatingSystem { get; init; }

    [JsonPropertyName("OSType")]
    public string? OsType { get; init; }

    /// <summary>The kernel's name for the architecture: <c>x86_64</c>, <c>aarch64</c>.</summary>
    public string? Architecture { get; init; }

    public string? KernelVersion { get; init; }

    [JsonPropertyName("NCPU")]
    public int Cpus { get; init; }

    /// <summary>The total memory, in bytes.</summary>
    public long MemTotal { get; init; }

    /// <summary>Storage driver.</summary>
    public string? Driver { get; init; }

    public string? DockerRootDir { get; init; }

    /// <summary>The containerd that the engine uses. Null before API 1.46.</summary>
    public EngineContainerd? Containerd { get; init; }

    /// <summary>Null unless it was requested with API 1.49 or newer.</summary>
    public EngineFirewall? FirewallBackend { get; init; }

    /// <summary>Pairs of a name and a value.</summary>
    public IReadOnlyList<IReadOnlyList<string>>? DriverStatus { get; init; }

    /// <summary><c>cgroupfs</c> or <c>systemd</c>.</summary>
    public string? CgroupDriver { get; init; }

    /// <summary><c>1</c> or <c>2</c>.</summary>
    public string? CgroupVersion { get; init; }

    public string? DefaultRuntime { get; init; }

    public string? LoggingDriver { get; init; }

    public bool LiveRestoreEnabled { get; init; }

    [AllowNull]
    public IReadOnlyDictionary<string, EmptyObject> Runtimes
    {
        get;
        init => field = value ?? new Dictionary<string, EmptyObject>();
    } = new Dictionary<string, EmptyObject>();

    [AllowNull]
    public IReadOnlyList<string> SecurityOptions
    {
        get;
        init => field = value ?? [];
    } = [];

    [AllowNull]
    public IReadOnlyList<string> Warnings
    {
        get;
        init => field = value ?? [];
    } = [];

    public EnginePlugins? Plugins { get; init; }

    /// <summary>Labels of the engine itself: <c>key=value</c> or <c>key</c>.</summary>
    [AllowNull]
    public IReadOnlyList<string> Labels
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The resources that the operator listed in <c>node-generic-resources</c>.</summary>
    [AllowNull]
    public IReadOnlyList<EngineGenericResource> GenericResources
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>The socket of a containerd.</summary>
internal sealed record EngineContainerd(string? Address);

/// <summary>What the engine writes its firewall rules with.</summary>
internal sealed record EngineFirewall(string? Driver);

/// <summary>Drivers that the engine has, by kind.</summary>
internal sealed record EnginePlugins(
    IReadOnlyList<string>? Volume,
    IReadOnlyList<string>? Network,
    IReadOnlyList<string>? Log
);

/// <summary>A generic resource: either a named one or a count of a kind.</summary>
internal sealed record EngineGenericResource(
    NamedGenericResource? NamedResourceSpec = null,
    DiscreteGenericResource? DiscreteResourceSpec = null
);

/// <summary>A generic resource that the engine advertises as a count.</summary>
internal sealed record DiscreteGenericResource(string Kind, long Value);

/// <summary>A generic resource that the engine advertises by name.</summary>
internal sealed record NamedGenericResource(string Kind, string Value);

/// <summary>An error from the engine: its member is lower case in a response, upper case inside a wait.</summary>
internal sealed record EngineError
{
    [JsonPropertyName("message")]
    public string? Text { get; init; }

    [JsonPropertyName("Message")]
    public string? WaitText { get; init; }
}
