using System.Text.Json.Nodes;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Docker.Imports;

/// <summary>
/// Hands the unnamed volumes of imported containers over to Gantry's tasks, and back. It deletes no volume and replaces
/// no file.
/// </summary>
internal sealed class UnnamedVolumeMover(IEngineJsonApi json, NodeVolumeProvisioner volumes)
{
    /// <summary>Swarm deletes an unnamed volume with its task, unless another container refers to it.</summary>
    public async Task HoldAsync(IReadOnlyList<string> containers, CancellationToken ct)
    {
        foreach (var id in containers)
        {
            if (await InspectAsync(GetHolderName(id), ct) is not null)
                continue;

            var container = await InspectAsync(id, ct)
                ?? throw new NodeOperationException($"Container {id[..12]} no longer exists. Run the import again.");

            // VolumesFrom keeps the image from creating new volumes, but the engine counts only a mount by name as a use.
            var mounts = container
                .GetItems("Mounts")
                .Where(mount => mount.GetText("Type") == "volume")
                .Select(mount => mount.GetText("Name"))
                .Distinct()
                .Select(CreateMount);
            var holder = new JsonObject
            {
                ["Image"] = container.GetText("Image"),
                ["Cmd"] = new JsonArray(JsonValue.Create("never-started")),
                ["HostConfig"] = new JsonObject
                {
                    ["VolumesFrom"] = new JsonArray(JsonValue.Create(id)),
                    ["Mounts"] = new JsonArray([.. mounts]),
                    ["NetworkMode"] = "none",
                },
            };
            await json.PostAsync(
                "create a container that holds volumes",
                EngineApiPath.FromSegments("containers", "create").With("name", GetHolderName(id)),
                holder,
                ct
            );
        }
    }

    public async Task ReleaseAsync(IReadOnlyList<string> containers, CancellationToken ct)
    {
        foreach (var id in containers)
            await json.DeleteAsync(
                "remove a container",
                EngineApiPath.FromSegments("containers", GetHolderName(id)),
                ct
            );
    }

    /// <exception cref="NodeOperationException">Both volumes of a pair have files, or one is missing.</exception>
    /// <exception cref="InvalidDataException">A container uses a volume, or its files cannot be reached.</exception>
    public async Task MoveAsync(NodeCommand.MoveVolumeFiles command, CancellationToken ct)
    {
        foreach (var volume in command.Volumes)
        {
            var unnamed = await volumes.FindAsync(volume.Name, ct)
                ?? throw new NodeOperationException(
                    $"The volume at {volume.Path} of {volume.Stack}_{volume.Service} no longer exists: {volume.Name}."
                );
            var target = await volumes.FindAsync(volume.Target, ct);
            if (target is not null)
                RequireOneEmpty(volume, unnamed, target);
            if (command.IsDryRun || (command.IsReverse && target is null))
                continue;

            target ??= await CreateTargetAsync(volume, ct);
            await (command.IsReverse ? MoveAsync(target, unnamed, ct) : MoveAsync(unnamed, target, ct));
        }
    }

    private static void RequireOneEmpty(UnnamedVolume volume, VolumeDetails unnamed, VolumeDetails target)
    {
        var (folder, other) = (VolumeFolder.GetPlain(unnamed).DataPath, VolumeFolder.GetPlain(target).DataPath);
        if (HasFiles(folder) && HasFiles(other))
            throw new NodeOperationException(
                $"Two volumes have files for {volume.Path} of {volume.Stack}_{volume.Service}: {folder} and {other}. Move the outdated files elsewhere."
            );
    }

    private static string GetHolderName(string container) => $"gantry-import-{container[..12]}";

    private static JsonObject CreateMount(string volume) =>
        new()
        {
            ["Type"] = "volume",
            ["Source"] = volume,
            ["Target"] = $"/gantry-import/{volume}",
            ["VolumeOptions"] = new JsonObject { ["NoCopy"] = true },
        };

    private static bool HasFiles(string folder) =>
        Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any();

    // rename(2) replaces an empty folder in one step, and fails if the folder has files.
    private async Task MoveAsync(VolumeDetails from, VolumeDetails to, CancellationToken ct)
    {
        var source = VolumeFolder.GetPlain(from).DataPath;
        if (HasFiles(source))
        {
            await volumes.ThrowIfUsedAsync(from.Name, allowsTasks: false, ct);
            await volumes.ThrowIfUsedAsync(to.Name, allowsTasks: false, ct);
            LibC.Check(LibC.Rename(source, VolumeFolder.GetPlain(to).DataPath), "rename", source);
        }

        Directory.CreateDirectory(source);
    }

    private Task<VolumeDetails> CreateTargetAsync(UnnamedVolume volume, CancellationToken ct) =>
        volumes.CreateAsync(
            new VolumeSpec(volume.Target)
            {
                Stack = volume.Stack,
                Labels = new Dictionary<string, string>
                {
                    [AnonymousVolume.ServiceLabel] = volume.Service,
                    [AnonymousVolume.PathLabel] = volume.Path,
                },
            },
            mustBePlain: false,
            ct
        );

    private Task<JsonNode?> InspectAsync(string container, CancellationToken ct) =>
        json.FindAsync("inspect a container", EngineApiPath.FromSegments("containers", container, "json"), ct);
}
