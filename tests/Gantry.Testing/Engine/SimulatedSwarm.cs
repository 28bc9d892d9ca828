using System.Text.Json.Nodes;
using Gantry.Compose.Importing;
using Gantry.Model.Json;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>
/// A Swarm with one service of at most one replica. Like the real one, it accepts an update before the old task has
/// stopped, and places a new task without regard to volumes: here, on the first node that the constraints allow.
/// </summary>
internal sealed class SimulatedSwarm(IReadOnlyList<SimulatedEngine> nodes, JsonNode spec)
{
    private const string ServiceId = "service";

    private (SimulatedEngine Node, string Container)? _task;
    private int _taskCount;

    public JsonNode ServiceSpec { get; private set; } = spec;

    public JsonNode Find(string[] path) =>
        path switch
        {
            ["services"] => new JsonArray(Find(["services", ServiceId])),
            ["services", _] => new JsonObject { ["ID"] = ServiceId, ["Spec"] = ServiceSpec.DeepClone() },
            ["nodes"] => new JsonArray([
                .. nodes.Select(node => new JsonObject
                {
                    ["ID"] = node.Info.Id,
                    ["Description"] = new JsonObject { ["Hostname"] = node.Info.Name },
                }),
            ]),
            ["tasks"] when _task is var (node, _) => new JsonArray(
                new JsonObject
                {
                    ["ServiceID"] = ServiceId,
                    ["NodeID"] = node.Info.Id,
                    ["DesiredState"] = "running",
                    ["Status"] = new JsonObject { ["State"] = "running" },
                }
            ),
            _ => new JsonArray(),
        };

    public async Task UpdateAsync(JsonNode updated, CancellationToken ct)
    {
        ServiceSpec = updated;
        if (_task is var (old, container))
            await old.Containers.KillAsync(container, "SIGTERM", ct);
        _task = null;

        var constraints = ServiceSpec.GetTexts("TaskTemplate.Placement.Constraints");
        if (ServiceSpec.GetNumber("Mode.Replicated.Replicas") == 1)
            await StartTaskAsync(nodes.First(node => constraints.All(text => text == $"node.id=={node.Info.Id}")), ct);
    }

    public async Task StartTaskAsync(SimulatedEngine node, CancellationToken ct)
    {
        var container = ServiceSpec.Find("TaskTemplate.ContainerSpec");
        var request = new CreateContainerRequest
        {
            Image = container.GetText("Image"),
            Labels = new Dictionary<string, string> { [SwarmStackReader.ServiceIdLabel] = ServiceId },
            HostConfig = new HostConfig
            {
                Binds = container
                    .GetItems("Mounts")
                    .ConvertAll(mount => $"{mount.GetText("Source")}:{mount.GetText("Target")}"),
            },
        };
        var id = (
            await node.Containers.CreateAsync(
                $"{ServiceSpec.GetText("Name")}.1.{++_taskCount}",
                request,
                platform: null,
                ct
            )
        ).Id;
        await node.Containers.StartAsync(id, ct);
        _task = (node, id);
    }
}
