using System.Text.Json;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.SystemTests.Testing;

/// <summary>A container of a cluster, as reported by the engine.</summary>
/// <param name="Slot"><c>stack_service.slot</c>.</param>
internal sealed record ClusterContainer(string Id, string Name, string Stack, string Slot, string TaskId, string State)
{
    public bool IsRunning => State == "running";

    public static ClusterContainer From(ContainerSummary summary) =>
        From(
            summary.Id,
            summary.Names.Count > 0 ? summary.Names[0] : summary.Id,
            summary.Labels.GetValueOrDefault,
            summary.State
        );

    /// <summary>
    /// Reads a running container from the engine's state file, which works while the engine is unresponsive.
    /// </summary>
    /// <returns>Null if the container does not belong to a cluster or is being removed.</returns>
    public static ClusterContainer? FromFile(string id, string path)
    {
        try
        {
            using var file = JsonDocument.Parse(File.ReadAllBytes(path));
            var labels = file.RootElement.GetProperty("Config").GetProperty("Labels");
            string? Label(string name) =>
                labels.ValueKind == JsonValueKind.Object && labels.TryGetProperty(name, out var value)
                    ? value.GetString()
                    : null;
            return Label(GantryObjectLabels.Task) is null
                ? null
                : From(id, file.RootElement.GetProperty(nameof(Name)).GetString() ?? id, Label, "running");
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static ClusterContainer From(string id, string name, Func<string, string?> label, string state) =>
        new(
            id,
            name.TrimStart('/'),
            label(GantryObjectLabels.Stack) ?? "",
            $"{label(GantryObjectLabels.Stack)}_{label(GantryObjectLabels.Service)}.{label(GantryObjectLabels.Slot)}",
            label(GantryObjectLabels.Task) ?? "",
            state
        );
}
