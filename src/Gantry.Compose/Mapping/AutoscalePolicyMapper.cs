using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.autoscale</c> of a service.</summary>
internal static class AutoscalePolicyMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<AutoscalePolicy>> Table = new(
        "services.*.x-gantry.autoscale",
        new Dictionary<string, Action<ImmutableRecordBuilder<AutoscalePolicy>, YamlValue>>
        {
            ["cpu"] = static (d, v) => d.Value = d.Value with { CpuNanos = v.ReadCpuNanos() ?? 1 },
            ["max"] = static (d, v) => d.Value = d.Value with { Max = v.ReadInt(min: 1) ?? ServiceSpec.MaxReplicas },
            ["memory"] = static (d, v) =>
                d.Value = d.Value with { MemoryBytes = ComputeResourceParser.ParseMemory(v)?.Value ?? 1 },
            ["min"] = static (d, v) => d.Value = d.Value with { Min = v.ReadInt(min: 1) ?? 1 },
            ["requests"] = static (d, v) => d.Value = d.Value with { RequestsPerSecond = v.ReadInt(min: 1) ?? 1 },
            ["scale_down_delay"] = static (d, v) =>
                d.Value = d.Value with { ScaleDownDelay = GantryExtensionMapper.ReadPositiveDuration(v) },
            ["warm_up"] = static (d, v) =>
                d.Value = d.Value with { WarmUp = GantryExtensionMapper.ReadPositiveDuration(v) },
        }
    );

    public static ValueWithPosition<AutoscalePolicy> Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<AutoscalePolicy>(new AutoscalePolicy(Min: 1, Max: 0));
        Table.Read(value, builder);
        var policy = builder.Value;
        if (policy.Max < policy.Min || policy.Max > ServiceSpec.MaxReplicas)
            value.ReportError(
                "bad_number",
                $"{value.Path} needs a max from {policy.Min} to {ServiceSpec.MaxReplicas}.",
                "Set `max` to the highest number of replicas."
            );
        if (policy is { CpuNanos: 0, MemoryBytes: 0, RequestsPerSecond: 0 })
            value.ReportError(
                "empty_value",
                $"{value.Path} has no target.",
                "Add `cpu`, `memory` or `requests`. For example, `cpu: 0.5` is half a core for each replica."
            );
        return new ValueWithPosition<AutoscalePolicy>(policy, value.Position);
    }

    /// <summary>Checks the policy against the rest of the service.</summary>
    /// <param name="active">The services whose profiles are active.</param>
    public static void Check(
        ServiceDeclaration declaration,
        ServiceSpec service,
        IEnumerable<ServiceDeclaration> active
    )
    {
        if (
            declaration.Autoscale is { Value: var policy, At: var position }
            && policy.Max >= policy.Min
            && FindConflict(declaration, service, policy, active) is { } conflict
        )
            declaration.Scope.Log.AddError(
                position,
                "conflict",
                $"{declaration.Value.Path}.x-gantry.autoscale cannot be used, because {conflict}.",
                "Change that, or remove `autoscale`."
            );
    }

    private static string? FindConflict(
        ServiceDeclaration declaration,
        ServiceSpec service,
        AutoscalePolicy policy,
        IEnumerable<ServiceDeclaration> active
    )
    {
        var container = service.Container;
        if (service.Mode != ServiceMode.Replicated)
            return "the service is global or a job";
        if (policy.Clamp(service.Replicas) != service.Replicas)
            return $"the service starts with {service.Replicas} replicas, which is not from {policy.Min} to {policy.Max}";
        if (FindUnreachableTarget(service, policy) is { } reason)
            return reason;
        if (HasFixedIdentity(service))
            return "only one replica can have the container_name or the fixed address of the service";
        if (container.SidecarOf is not null || active.Any(other => HasReferenceTo(other, service.Name)))
            return "the service shares namespaces or volumes with another one";
        return container.Mounts.FirstOrDefault(mount => IsLocalData(declaration, mount)) is { } data
            ? $"the service can write to storage of its node at {data.Target}, which new replicas would not share safely"
            : null;
    }

    private static string? FindUnreachableTarget(ServiceSpec service, AutoscalePolicy policy)
    {
        var limits = service.Container.Limits;
        if (policy.RequestsPerSecond > 0 && service.Ingress.Count == 0)
            return "its target is `requests`, and the service has no route in the ingress";
        return Compare("cpu", policy.CpuNanos, limits.CpuNanos)
            ?? Compare("memory", policy.MemoryBytes, limits.MemoryBytes);

        static string? Compare(string key, long target, long limit) =>
            limit > 0 && limit <= target * AutoscalePolicy.Tolerance
                ? $"a step up needs 10 % more than the target `{key}`, which the limit of the service does not allow"
                : null;
    }

    private static bool HasFixedIdentity(ServiceSpec service) =>
        service.ContainerName is not null
        || service.Container.Networks.Any(n => (n.Ipv4Address ?? n.Ipv6Address ?? n.MacAddress) is not null);

    private static bool HasReferenceTo(ServiceDeclaration other, string service) =>
        other.SharesWith.Any(shared => shared.Service == service)
        || other.VolumesFrom.Any(from => from.Service == service);

    private static bool IsLocalData(ServiceDeclaration service, Mount mount) =>
        mount is { Type: MountType.Volume or MountType.Bind, ReadOnly: false }
        && !service.Scope.Volumes.Values.Any(volume => volume.Name == mount.Source && !volume.IsLocal);
}
