using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls the network endpoints of the Docker Engine API.</summary>
internal sealed class DockerNetworkApi(EngineHttpClient http) : IEngineNetworkApi
{
    public async Task<string> CreateAsync(CreateNetworkRequest body, CancellationToken ct)
    {
        var created = await http.SendAsync(
            new EngineCallDescription("create network", body.Name),
            HttpMethod.Post,
            EngineApiPath.FromSegments("networks", "create"),
            EngineRequestBody.From(body, DockerJsonContext.Default.CreateNetworkRequest),
            DockerJsonContext.Default.CreateObjectResponse,
            ct
        );
        return created.Id;
    }

    public Task<NetworkDetails> InspectAsync(string network, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("inspect network", network),
            HttpMethod.Get,
            EngineApiPath.FromSegments("networks", network),
            body: null,
            DockerJsonContext.Default.NetworkDetails,
            ct
        );

    public async Task<IReadOnlyList<NetworkDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct) =>
        await http.SendAsync(
            new EngineCallDescription("list networks"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("networks").With("filters", filter.ToQuery()),
            body: null,
            DockerJsonContext.Default.NetworkList,
            ct
        );

    public Task RemoveAsync(string network, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("remove network", network),
            HttpMethod.Delete,
            EngineApiPath.FromSegments("networks", network),
            body: null,
            ct
        );

    public async Task ConnectAsync(string network, string container, EndpointSettings endpoint, CancellationToken ct)
    {
        var call = new EngineCallDescription($"connect container '{container}' to network", network);
        UnsupportedFieldValidator.EnsureSupported(
            call,
            await http.GetApiVersionAsync(ct),
            UnsupportedFieldValidator.GetVersionedFields(endpoint)
        );
        await http.SendAsync(
            call,
            HttpMethod.Post,
            EngineApiPath.FromSegments("networks", network, "connect"),
            EngineRequestBody.From(
                new ConnectNetworkRequest(container, endpoint),
                DockerJsonContext.Default.ConnectNetworkRequest
            ),
            ct
        );
    }

    public Task DisconnectAsync(string network, string container, bool force, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription($"disconnect container '{container}' from network", network),
            HttpMethod.Post,
            EngineApiPath.FromSegments("networks", network, "disconnect"),
            EngineRequestBody.From(
                new DisconnectNetworkRequest(container, force),
                DockerJsonContext.Default.DisconnectNetworkRequest
            ),
            ct
        );
}
