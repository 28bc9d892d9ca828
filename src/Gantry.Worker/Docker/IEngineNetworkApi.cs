using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls about networks. <c>network</c> is an id or a name.</summary>
internal interface IEngineNetworkApi
{
    /// <returns>The id.</returns>
    /// <exception cref="EngineException">409 the name is taken; 403 the subnet overlaps another one.</exception>
    Task<string> CreateAsync(CreateNetworkRequest body, CancellationToken ct);

    Task<NetworkDetails> InspectAsync(string network, CancellationToken ct);

    /// <summary>Lists networks without their containers: only inspect returns those.</summary>
    Task<IReadOnlyList<NetworkDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct);

    /// <exception cref="EngineException">403 containers are still attached to the network.</exception>
    Task RemoveAsync(string network, CancellationToken ct);

    Task ConnectAsync(string network, string container, EndpointSettings endpoint, CancellationToken ct);

    Task DisconnectAsync(string network, string container, bool force, CancellationToken ct);
}
