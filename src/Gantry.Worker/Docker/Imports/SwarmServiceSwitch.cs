using System.Text.Json.Nodes;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;

namespace Gantry.Worker.Docker.Imports;

/// <summary>Suspends a Swarm service by taking away its tasks and its published ports. Runs on a Swarm manager.</summary>
internal sealed class SwarmServiceSwitch(IEngineJsonApi engine) : IServiceSwitch
{
    /// <summary>A global service cannot be scaled. No node meets this constraint.</summary>
    private const string SuspendConstraint = "node.id==imported-by-gantry";

    public async Task<bool> ExistsAsync(ImportedService service, CancellationToken ct) =>
        await FindAsync(service, ct) is not null;

    // A service without tasks still holds its published ports.
    public Task SuspendAsync(ImportedService service, CancellationToken ct) =>
        UpdateAsync(
            service,
            spec =>
            {
                (spec["EndpointSpec"] as JsonObject)?.Remove("Ports");
                if (service.Replicas is null)
                    ChangeConstraints(spec, constraints => constraints.Union([SuspendConstraint]));
                else
                    spec["Mode"]!["Replicated"]!["Replicas"] = 0;
            },
            ct
        );

    public Task ResumeAsync(ImportedService service, CancellationToken ct) =>
        UpdateAsync(
            service,
            spec =>
            {
                if (!IsSuspended(spec, service))
                    return;
                if (service.Settings is { } ports)
                    spec["EndpointSpec"]!["Ports"] = JsonNode.Parse(ports);
                if (service.Replicas is { } replicas)
                    spec["Mode"]!["Replicated"]!["Replicas"] = replicas;
                KeepWithData(spec, service);
                foreach (var (path, volume) in service.Mounts)
                    Mount(spec["TaskTemplate"]!["ContainerSpec"]!, path, volume);
            },
            ct
        );

    public async Task<bool> IsReadyAsync(ImportedService service, CancellationToken ct)
    {
        var filter = EngineObjectFilter.None.With("service", service.Ids[0]).With("desired-state", "running");
        var tasks = await engine.ListAsync(
            "list the tasks of the Swarm",
            EngineApiPath.FromSegments("tasks").With("filters", filter.ToQuery()),
            ct
        );
        return tasks.Count(task => task.GetText("Status.State") == "running")
            >= (service.Replicas ?? Math.Max(1, tasks.Count));
    }

    private static bool IsSuspended(JsonNode spec, ImportedService service) =>
        service.Replicas is null
            ? spec.GetTexts("TaskTemplate.Placement.Constraints").Contains(SuspendConstraint)
            : spec.GetNumber("Mode.Replicated.Replicas") == 0;

    private static void KeepWithData(JsonNode spec, ImportedService service)
    {
        if (service.Constraints.Except(spec.GetTexts("TaskTemplate.Placement.Constraints")).ToList() is [_, ..] added)
        {
            var earlier = spec.GetTextMap("Labels").GetValueOrDefault(ImportedService.AddedConstraintsLabel);
            (spec["Labels"] ??= new JsonObject())[ImportedService.AddedConstraintsLabel] =
                $"{earlier} {string.Join(' ', added)}".TrimStart();
        }

        ChangeConstraints(spec, constraints => constraints.Except([SuspendConstraint]).Union(service.Constraints));
        if (service is { Replicas: not null, HasDataPerNode: true })
            spec["TaskTemplate"]!["Placement"]!["MaxReplicas"] = 1;
    }

    private static void ChangeConstraints(JsonNode spec, Func<IEnumerable<string>, IEnumerable<string>> change)
    {
        var constraints = change(spec.GetTexts("TaskTemplate.Placement.Constraints"));
        (spec["TaskTemplate"]!["Placement"] ??= new JsonObject())["Constraints"] = new JsonArray([
            .. constraints.Select(constraint => JsonValue.Create(constraint)),
        ]);
    }

    private static void Mount(JsonNode container, string path, string volume)
    {
        var mount = container.GetItems("Mounts").Find(other => other.GetText("Target").TrimEnd('/') == path);
        if (mount is null)
            (container["Mounts"] ??= new JsonArray())
                .AsArray()
                .Add(mount = new JsonObject { ["Type"] = "volume", ["Target"] = path });
        mount["Source"] = volume;
    }

    // Read without the engine's defaults: posting those back would replace the tasks.
    private Task<JsonNode?> FindAsync(ImportedService service, CancellationToken ct) =>
        engine.FindAsync("inspect a Swarm service", EngineApiPath.FromSegments("services", service.Ids[0]), ct);

    private async Task UpdateAsync(ImportedService service, Action<JsonNode> change, CancellationToken ct)
    {
        var current = await FindAsync(service, ct)
            ?? throw new NodeOperationException($"The Swarm service {service.Name} no longer exists.");
        var spec = current["Spec"]!.DeepClone();
        change(spec);
        if (!JsonNode.DeepEquals(spec, current["Spec"]))
            await engine.PostAsync(
                $"update the Swarm service {service.Name}",
                EngineApiPath
                    .FromSegments("services", service.Ids[0], "update")
                    .With("version", current.GetText("Version.Index")),
                spec,
                ct
            );
    }
}
