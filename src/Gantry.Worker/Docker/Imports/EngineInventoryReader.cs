using System.Text.Json.Nodes;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker.Imports;

/// <summary>Reads what Swarm or Compose runs on this node. It changes nothing.</summary>
internal sealed class EngineInventoryReader(IEngine engine, IEngineJsonApi json)
{
    /// <summary>Swarm's limit for a secret is 500 kB.</summary>
    private const int MaxFileBytes = 1 << 20;

    /// <returns>
    /// The engine's own JSON in the members <c>Info</c>, <c>Containers</c>, <c>Images</c>, <c>Volumes</c> and
    /// <c>Networks</c>. On a Swarm manager also <c>Services</c>, <c>Tasks</c>, <c>Nodes</c>, <c>Configs</c> and
    /// <c>Secrets</c>.
    /// </returns>
    public async Task<JsonObject> ReadAsync(ImportSource source, CancellationToken ct)
    {
        var containers = await ReadContainersAsync(source, ct);
        var images = new JsonArray();
        foreach (var id in containers.Select(container => container.GetText("Image")).Distinct())
            images.Add(await FindAsync(["images", id, "json"], ct));

        var inventory = new JsonObject
        {
            ["Info"] = await FindAsync(["info"], ct),
            ["Containers"] = containers,
            ["Images"] = images,
            ["Volumes"] = (await FindAsync(["volumes"], ct))?["Volumes"]?.DeepClone(),
            ["Networks"] = await FindAsync(["networks"], ct),
        };
        if (source == ImportSource.Swarm && inventory.IsTrue("Info.Swarm.ControlAvailable"))
        {
            foreach (var kind in (string[])["Services", "Tasks", "Nodes", "Configs", "Secrets"])
                inventory[kind] = await FindAsync([kind.ToLowerInvariant()], ct);
        }

        return inventory;
    }

    /// <summary>Runs <c>cat</c>, because the engine's archive API returns a Swarm secret as an empty file.</summary>
    /// <exception cref="NodeOperationException">The image has no <c>cat</c>, or the file cannot be read.</exception>
    public async Task<byte[]> ReadFileAsync(string container, string path, CancellationToken ct)
    {
        var exec = await engine.Execs.CreateAsync(
            container,
            new CreateExecRequest(["cat", "--", path]) { User = "0" },
            ct
        );
        using var content = new MemoryStream();
        await using (var process = await engine.Execs.StartAsync(exec, tty: false, ct))
        {
            await foreach (var frame in process.ReadOutputAsync(ct))
            {
                if (frame.Source == OutputStreamType.StandardOutput)
                    await content.WriteAsync(frame.Bytes, ct);
                if (content.Length > MaxFileBytes)
                    throw new NodeOperationException($"{path} is larger than {MaxFileBytes >> 20} MiB.");
            }
        }

        // The output can end before the engine has recorded the exit.
        var details = await engine.Execs.InspectAsync(exec, ct);
        while (details.Running)
            details = await engine.Execs.InspectAsync(exec, ct);
        return details.ExitCode == 0
            ? content.ToArray()
            : throw new NodeOperationException($"'cat {path}' exited with code {details.ExitCode}.");
    }

    // Includes containers of neither kind: one that shares a network would lose its connection to the imported services.
    private async Task<JsonArray> ReadContainersAsync(ImportSource source, CancellationToken ct)
    {
        var containers = new JsonArray();
        foreach (var summary in await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct))
        {
            if (
                summary.Labels.ContainsKey(GantryObjectLabels.Cluster)
                || await FindAsync(["containers", summary.Id, "json"], ct) is not { } container
            )
                continue;

            if (source == ImportSource.Compose && summary.Labels.ContainsKey("com.docker.compose.service"))
                container["Changes"] = await FindAsync(["containers", summary.Id, "changes"], ct);
            containers.Add(container);
        }

        return containers;
    }

    private Task<JsonNode?> FindAsync(string[] path, CancellationToken ct) =>
        json.FindAsync($"return its {path[0]}", EngineApiPath.FromSegments(path), ct);
}
