using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Worker.Docker;

namespace Gantry.Testing.Engine;

/// <summary>The untyped calls that an import makes.</summary>
internal sealed class SimulatedJsonApi(SimulatedEngine engine, SimulatedEngineState state) : IEngineJsonApi
{
    public string Host => "unix:///simulated/docker.sock";

    public async Task<JsonNode?> FindAsync(string operation, EngineApiPath path, CancellationToken ct)
    {
        try
        {
            return Split(path) switch
            {
                ["info"] => await GetInfoAsync(ct),
                ["services" or "tasks" or "nodes" or "configs" or "secrets", ..]
                and var segments when engine.Swarm is { } swarm => swarm.Find(segments),
                ["containers", var id, "json"] => ToJson(await engine.Containers.InspectAsync(id, ct)),
                ["containers", _, "changes"] => null,
                ["images", var id, "json"] => ToJson(await engine.Images.InspectAsync(id, ct)),
                ["volumes"] => new JsonObject
                {
                    ["Volumes"] = ToArray(await engine.Volumes.ListAsync(EngineObjectFilter.None, ct)),
                },
                ["networks"] => ToArray(await engine.Networks.ListAsync(EngineObjectFilter.None, ct)),
                _ => throw CreateUnsupported(operation),
            };
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            return null;
        }
    }

    public async Task PostAsync(string operation, EngineApiPath path, JsonNode? body, CancellationToken ct)
    {
        if (Split(path) is ["services", _, "update"] && engine.Swarm is { } swarm)
        {
            await swarm.UpdateAsync(body!, ct);
            return;
        }

        if (Split(path) is not ["containers", var id, "update"])
            throw CreateUnsupported(operation);
        var call = new EngineCallDescription(operation);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var container = state.GetContainer(call, id);
            var policy = body.Deserialize(DockerJsonContext.Default.HostConfig)?.RestartPolicy;
            container.HostConfig = container.HostConfig with { RestartPolicy = policy };
        }
    }

    public Task DeleteAsync(string operation, EngineApiPath path, CancellationToken ct) =>
        throw CreateUnsupported(operation);

    private async Task<JsonNode> GetInfoAsync(CancellationToken ct)
    {
        var info = ToJson(await engine.GetInfoAsync(ct))!;
        if (engine.Swarm is not null)
            info["Swarm"] = new JsonObject { ["NodeID"] = engine.Info.Id, ["ControlAvailable"] = true };
        return info;
    }

    private static string[] Split(EngineApiPath path) =>
        [.. $"{path}".Split('?')[0].Trim('/').Split('/').Select(Uri.UnescapeDataString)];

    private static JsonNode? ToJson<T>(T value) =>
        JsonSerializer.SerializeToNode(value, typeof(T), DockerJsonContext.Default);

    private static JsonArray ToArray<T>(IEnumerable<T> values) => [.. values.Select(ToJson)];

    private static EngineException CreateUnsupported(string operation) =>
        SimulatedErrorFactory.BadRequest(
            new EngineCallDescription(operation),
            "the simulated engine does not support this"
        );
}
