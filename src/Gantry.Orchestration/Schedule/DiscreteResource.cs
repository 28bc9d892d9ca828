using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule;

/// <summary>An amount of a countable resource: GPUs, or a generic resource named by the node's operator.</summary>
/// <param name="Count"><see cref="All"/> means every one that the node has, and at least one.</param>
internal sealed record DiscreteResource(string Kind, long Count, bool IsGpu = false)
{
    public const long All = -1;

    private const string Gpu = "gpu";
    private const string GpuDriver = "nvidia";

    /// <summary>The display name.</summary>
    public string Name => IsGpu ? Gpu : $"generic resource {Kind}";

    /// <summary>
    /// What each task of a service reserves. Only NVIDIA GPUs are counted: nodes do not report how many other devices
    /// they have.
    /// </summary>
    public static IReadOnlyList<DiscreteResource> FromSpec(ServiceSpec service, ContainerSpec container)
    {
        if (service.GenericResources.Count == 0 && container.Devices is null)
            return [];
        var gpus = (container.Devices?.Requests ?? [])
            .Where(request => request.Capabilities.Contains(Gpu) && request.Driver is null or GpuDriver)
            .Select(request => request.Ids.Count > 0 ? request.Ids.Count : request.Count)
            .ToList();
        var needs = service
            .GenericResources.GroupBy(resource => resource.Kind)
            .Select(group => new DiscreteResource(group.Key, group.Sum(resource => resource.Value)))
            .Where(required => required.Count > 0)
            .ToList();
        if (gpus.Count > 0)
            needs.Add(new DiscreteResource(Gpu, gpus.Exists(count => count < 0) ? All : gpus.Sum(), IsGpu: true));
        return needs;
    }

    /// <summary>Formats an amount: <c>2 GPUs</c>.</summary>
    public string FormatAmount(long count) => IsGpu ? $"{count} {(count == 1 ? "GPU" : "GPUs")}" : $"{count} of {Kind}";

    /// <summary>Describes how to make a node provide this amount.</summary>
    public string ToAdd(long count) =>
        IsGpu
            ? $"add {FormatAmount(count)} with the NVIDIA driver"
            : $"add {FormatAmount(count)} to node-generic-resources in the Docker configuration";

    /// <returns>Null when this node does not count this resource.</returns>
    public long? GetCapacity(ReportedNodeProperties properties) =>
        IsGpu ? properties.Gpus : properties.GenericResources[Kind];

    /// <summary>Like <see cref="GetCapacity"/>, but counts a shared GPU once for each task that may use it.</summary>
    public long? CountShares(Node node) => GetCapacity(node.Facts) * (IsGpu ? node.GpuSharing ?? 1 : 1);

    public long GetRequiredAmount(ReportedNodeProperties properties) =>
        Count == All ? Math.Max(1, GetCapacity(properties) ?? 1) : Count;

    public bool IsAlike(DiscreteResource other) => Kind == other.Kind && IsGpu == other.IsGpu;
}
