using Gantry.Model.Nodes;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Converts the engine's info to the node facts that the scheduler uses.</summary>
internal static class NodePropertiesMapper
{
    /// <summary>The folder in which NVIDIA's driver lists its devices, one subfolder each.</summary>
    public const string DriverFolder = "/proc/driver/nvidia/gpus";

    private const string GpuRuntime = "nvidia";

    public static SortedDictionary<string, string> ParseLabels(EngineInfo info)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var label in info.Labels)
        {
            var sign = label.IndexOf('=', StringComparison.Ordinal);
            labels[sign < 0 ? label : label[..sign]] = sign < 0 ? "" : label[(sign + 1)..];
        }

        return labels;
    }

    /// <summary>Parses generic resources. Named resources count as one each.</summary>
    public static GenericResourceDictionary ParseResources(EngineInfo info) =>
        GenericResourceDictionary.Create(
            from resource in info.GenericResources
            let kind = resource.DiscreteResourceSpec?.Kind ?? resource.NamedResourceSpec?.Kind
            where kind is not null
            select (kind, resource.DiscreteResourceSpec?.Value ?? 1)
        );

    /// <returns>
    /// Null if the engine can start containers with GPUs but the driver does not list them: WSL and Jetson.
    /// </returns>
    public static int? CountGpus(EngineInfo info, string driverFolder)
    {
        var listed = Directory.Exists(driverFolder) ? Directory.GetDirectories(driverFolder).Length : 0;
        return listed == 0 && info.Runtimes.ContainsKey(GpuRuntime) ? null : listed;
    }
}
