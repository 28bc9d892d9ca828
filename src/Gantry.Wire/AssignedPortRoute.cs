namespace Gantry.Wire;

/// <summary>
/// A published port of a service and the containers that may receive its traffic, on whatever node they run.
/// </summary>
/// <param name="HostIp">The only address to listen on; null means every address.</param>
public sealed record AssignedPortRoute(
    string Stack,
    string Service,
    int Published,
    string Protocol,
    string? HostIp,
    IReadOnlyList<PortRouteBackend> Backends
)
{
    /// <summary>If no container is ready: those that are restarting, for a node that reaches no manager. Otherwise null.</summary>
    public IReadOnlyList<PortRouteBackend>? Fallbacks { get; init; }
}

/// <summary>A container address and port that a published port routes to.</summary>
/// <param name="IsRemote">It runs on another node.</param>
public sealed record PortRouteBackend(string Address, int Port, bool IsRemote = false);
