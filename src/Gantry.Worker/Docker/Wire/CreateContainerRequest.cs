using System.Diagnostics.CodeAnalysis;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The body of a container create call.</summary>
internal sealed record CreateContainerRequest : ContainerConfig
{
    public HostConfig? HostConfig { get; init; }

    public NetworkingConfig? NetworkingConfig { get; init; }
}

/// <summary>
/// The networks to join at creation, by name. Before API 1.44 only one is allowed, and the others must be connected
/// before the start.
/// </summary>
internal sealed record NetworkingConfig(IReadOnlyDictionary<string, EndpointSettings> EndpointsConfig);

/// <summary>The engine's response after it creates a container.</summary>
internal sealed record CreateContainerResponse
{
    public required string Id { get; init; }

    /// <summary>
    /// Settings that the engine accepted but ignores, for example a limit that the kernel does not support.
    /// </summary>
    [AllowNull]
    public IReadOnlyList<string> Warnings
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>Response to a create call that returns only an id.</summary>
internal sealed record CreateObjectResponse(string Id, string? Warning = null);
