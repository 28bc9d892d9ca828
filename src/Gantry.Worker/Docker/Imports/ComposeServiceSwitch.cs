using System.Text.Json.Nodes;
using Gantry.Model.Importing;
using Gantry.Model.Json;

namespace Gantry.Worker.Docker.Imports;

/// <summary>Suspends a Compose service by stopping its containers, and switching off their restart policy.</summary>
internal sealed class ComposeServiceSwitch(IEngine engine, IEngineJsonApi json) : IServiceSwitch
{
    private const int DefaultGraceSeconds = 10;

    public async Task<bool> ExistsAsync(ImportedService service, CancellationToken ct) =>
        (await InspectAsync(service.Ids, ct)).All(container => container is not null);

    // With 'restart: always', a stopped container would start with the engine, beside the task that uses its volume.
    public async Task SuspendAsync(ImportedService service, CancellationToken ct)
    {
        await SetRestartPolicyAsync(service, """{"Name":"no"}""", ct);
        await Task.WhenAll(
            from container in await InspectAsync(service.Ids, ct)
            where container is not null
            let seconds = container.Find("Config.StopTimeout") is null
                ? DefaultGraceSeconds
                : container.GetNumber("Config.StopTimeout")
            select engine.Containers.StopAsync(container.GetText("Id"), TimeSpan.FromSeconds(seconds), ct)
        );
    }

    public async Task ResumeAsync(ImportedService service, CancellationToken ct)
    {
        await Task.WhenAll(service.Ids.Select(id => engine.Containers.StartAsync(id, ct)));
        await SetRestartPolicyAsync(service, service.Settings ?? "{}", ct);
    }

    public async Task<bool> IsReadyAsync(ImportedService service, CancellationToken ct) =>
        (await InspectAsync(service.Ids, ct)).All(container =>
            container.IsTrue("State.Running") && container.GetText("State.Health.Status") is "" or "healthy"
        );

    private async Task SetRestartPolicyAsync(ImportedService service, string policy, CancellationToken ct)
    {
        foreach (var container in await InspectAsync(service.Ids.Concat(service.StoppedIds), ct))
        {
            // A policy without a name is 'no', and the engine ignores it in an update.
            if (container is not null && JsonNode.Parse(policy) is { } parsed && parsed.GetText("Name").Length > 0)
                await json.PostAsync(
                    $"change the restart policy of {service.Name}",
                    EngineApiPath.FromSegments("containers", container.GetText("Id"), "update"),
                    new JsonObject { ["RestartPolicy"] = parsed },
                    ct
                );
        }
    }

    private Task<JsonNode?[]> InspectAsync(IEnumerable<string> ids, CancellationToken ct) =>
        Task.WhenAll(
            ids.Select(id =>
                json.FindAsync("inspect a container", EngineApiPath.FromSegments("containers", id, "json"), ct)
            )
        );
}
