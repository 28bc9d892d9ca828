using Gantry.Testing.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.SystemTests.Testing;

/// <summary>A container, a volume and a network that Gantry does not own and must never modify.</summary>
internal sealed class ForeignThings : IAsyncDisposable
{
    private readonly EngineScope _scope;

    private ForeignThings(EngineScope scope) => _scope = scope;

    /// <summary>The container ID.</summary>
    public string Id { get; private init; } = "";

    public (string Container, string Volume, string Network) Names =>
        (_scope.Name("foreign"), _scope.Name("data"), _scope.Name("net"));

    public bool Has(VolumeDetails volume) => volume.Name == _scope.Name("data");

    public static Task<ForeignThings> MakeAsync(LocalEngine engine, CancellationToken ct) =>
        MakeAsync(engine.NewScope(), ct);

    public static async Task<ForeignThings> MakeAsync(EngineScope scope, CancellationToken ct)
    {
        var things = new ForeignThings(scope) { Id = await scope.RunAsync("foreign", "sleep 3600", ct) };
        await scope.Engine.Volumes.CreateAsync(
            new CreateVolumeRequest(things._scope.Name("data")) { Labels = things._scope.Labels },
            ct
        );
        await scope.Engine.Networks.CreateAsync(
            new CreateNetworkRequest(things._scope.Name("net"))
            {
                Labels = things._scope.Labels,
                Addressing = new NetworkIpamConfig { Config = [new IpamAddressPool(things._scope.Subnet)] },
            },
            ct
        );
        return things;
    }

    /// <returns>
    /// Returns one line per object. The line changes if the object is restarted, recreated or removed.
    /// </returns>
    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken ct)
    {
        var engine = _scope.Engine;
        List<string> seen = [];
        foreach (var container in await engine.Containers.ListAsync(_scope.Ours, all: true, ct))
            seen.Add(
                $"container {container.Id} started at {(await engine.Containers.InspectAsync(container.Id, ct)).State.StartedAt:O}, {container.State}"
            );
        seen.AddRange((await engine.Volumes.ListAsync(_scope.Ours, ct)).Select(v => $"volume {v.Name}"));
        seen.AddRange((await engine.Networks.ListAsync(_scope.Ours, ct)).Select(n => $"network {n.Id}"));
        return seen;
    }

    public ValueTask DisposeAsync() => _scope.DisposeAsync();
}
