using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>deploy</c>.</summary>
internal static class DeploySectionMapper
{
    private static readonly Dictionary<string, ServiceMode> Modes = new()
    {
        ["replicated"] = ServiceMode.Replicated,
        ["global"] = ServiceMode.Global,
        ["replicated-job"] = ServiceMode.ReplicatedJob,
        ["global-job"] = ServiceMode.GlobalJob,
    };

    private static readonly Dictionary<string, EndpointMode> EndpointModes = new()
    {
        ["dnsrr"] = EndpointMode.Dnsrr,
        ["vip"] = EndpointMode.Vip,
    };

    private static readonly Dictionary<string, RestartCondition> Conditions = new()
    {
        ["none"] = RestartCondition.None,
        ["on-failure"] = RestartCondition.OnFailure,
        ["any"] = RestartCondition.Any,
        ["always"] = RestartCondition.Any,
        ["unless-stopped"] = RestartCondition.Any,
    };

    public static readonly ComposeKeyTable<List<string>> PreferenceTable = new(
        "services.*.deploy.placement.preferences[]",
        new Dictionary<string, Action<List<string>, YamlValue>>
        {
            ["spread"] = static (over, v) => over.AddRange(v.ReadNonEmptyString() is { } property ? [property] : []),
        }
    );

    public static readonly ComposeKeyTable<ServiceDeclaration> PlacementTable = new(
        "services.*.deploy.placement",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["constraints"] = static (s, v) => s.Placement = s.Placement with { Constraints = v.ReadStringList() },
            ["max_replicas_per_node"] = static (s, v) =>
                s.Placement = s.Placement with { MaxReplicasPerNode = v.ReadInt() ?? 0 },
            ["preferences"] = static (s, v) => s.Placement = s.Placement with { SpreadOver = ReadPreferences(v) },
        }
    );

    public static readonly ComposeKeyTable<ComputeResourceDeclaration> LimitsTable = new(
        "services.*.deploy.resources.limits",
        new Dictionary<string, Action<ComputeResourceDeclaration, YamlValue>>
        {
            ["cpus"] = static (r, v) => r.CpuLimit = ComputeResourceParser.ParseCpus(v),
            ["memory"] = static (r, v) => r.MemoryLimit = ComputeResourceParser.ParseMemory(v),
            ["pids"] = static (r, v) => r.PidsLimit = ComputeResourceParser.ParsePids(v),
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<GenericResource>> DiscreteTable = new(
        "services.*.deploy.resources.reservations.generic_resources[].discrete_resource_spec",
        new Dictionary<string, Action<ImmutableRecordBuilder<GenericResource>, YamlValue>>
        {
            ["kind"] = static (d, v) => d.Value = d.Value with { Kind = v.ReadNonEmptyString() ?? "" },
            ["value"] = static (d, v) => d.Value = d.Value with { Value = v.ReadLong(min: 1) ?? 0 },
        }
    );

    public static readonly ComposeKeyTable<List<GenericResource>> GenericTable = new(
        "services.*.deploy.resources.reservations.generic_resources[]",
        new Dictionary<string, Action<List<GenericResource>, YamlValue>>
        {
            ["discrete_resource_spec"] = static (all, v) => all.Add(ReadDiscrete(v)),
        }
    );

    public static readonly ComposeKeyTable<ServiceDeclaration> ReservationsTable = new(
        "services.*.deploy.resources.reservations",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["cpus"] = static (s, v) => s.DeployResources.CpuReservation = ComputeResourceParser.ParseCpus(v),
            ["devices"] = DeviceAccessMapper.ReadReserved,
            ["generic_resources"] = ReadGeneric,
            ["memory"] = static (s, v) => s.DeployResources.MemoryReservation = ComputeResourceParser.ParseMemory(v),
        }
    );

    public static readonly ComposeKeyTable<ServiceDeclaration> ResourcesTable = new(
        "services.*.deploy.resources",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["limits"] = static (s, v) => LimitsTable.Read(v, s.DeployResources),
            ["reservations"] = static (s, v) => ReservationsTable.Read(v, s),
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<RestartPolicy>> RestartTable = new(
        "services.*.deploy.restart_policy",
        new Dictionary<string, Action<ImmutableRecordBuilder<RestartPolicy>, YamlValue>>
        {
            ["condition"] = static (d, v) =>
                d.Value = v.TryChoice(Conditions, out var condition) ? d.Value with { Condition = condition } : d.Value,
            ["delay"] = static (d, v) => d.Value = d.Value with { Delay = v.ReadDuration() ?? default },
            ["max_attempts"] = static (d, v) => d.Value = d.Value with { MaxAttempts = v.ReadInt() },
            ["window"] = static (d, v) => d.Value = d.Value with { Window = v.ReadDuration() ?? default },
        }
    );

    public static readonly ComposeKeyTable<ServiceDeclaration> Table = new(
        "services.*.deploy",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["endpoint_mode"] = static (s, v) =>
                s.EndpointMode = v.TryChoice(EndpointModes, out var mode) ? mode : null,
            ["labels"] = static (s, v) => s.DeployLabels = LabelMapper.Read(v),
            ["mode"] = static (s, v) => s.Mode = v.TryChoice(Modes, out var mode) ? mode : s.Mode,
            ["placement"] = static (s, v) => PlacementTable.Read(v, s),
            ["replicas"] = static (s, v) =>
                s.Replicas = v.ReadIntInRange(0, ServiceSpec.MaxReplicas) is { } count
                    ? new ValueWithPosition<int>(count, v.Position)
                    : s.Replicas,
            ["resources"] = static (s, v) => ResourcesTable.Read(v, s),
            ["restart_policy"] = static (s, v) => s.DeployRestart = ReadRestart(v),
            ["rollback_config"] = static (s, v) =>
                s.Rollback = UpdatePolicyMapper.Read(v, UpdatePolicyMapper.RollbackTable),
            ["update_config"] = static (s, v) => s.Update = UpdatePolicyMapper.Read(v, UpdatePolicyMapper.UpdateTable),
        }
    );

    private static void ReadGeneric(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
            GenericTable.Read(item, service.GenericResources);
    }

    private static GenericResource ReadDiscrete(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<GenericResource>(new GenericResource("", 0));
        DiscreteTable.Read(value, builder);
        return builder.Value;
    }

    private static List<string> ReadPreferences(YamlValue value)
    {
        var over = new List<string>();
        foreach (var item in value.ReadItems())
            PreferenceTable.Read(item, over);
        return over;
    }

    private static RestartPolicy ReadRestart(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<RestartPolicy>(RestartPolicy.Default);
        RestartTable.Read(value, builder);

        // In Swarm, 0 attempts means no limit.
        var policy = builder.Value.MaxAttempts == 0 ? builder.Value with { MaxAttempts = null } : builder.Value;
        WarnOfShortWindow(value, policy);
        return policy;
    }

    // The waits between restarts grow, so that a window which looks long enough may never hold all attempts.
    private static void WarnOfShortWindow(YamlValue value, RestartPolicy policy)
    {
        if (
            policy is not { Condition: not RestartCondition.None, MaxAttempts: { } max }
            || policy.Window == TimeSpan.Zero
        )
            return;
        var needed = policy.GetTotalDelay(max);
        if (policy.Window > needed)
            return;

        var window = (value.Node as YamlNode.Mapping)?["window"] ?? value.Node;
        value.Log.Warn(
            window.Position,
            "window_too_short",
            $"{value.Path}.max_attempts has no effect, so a failing task is restarted forever: because the delay between restarts grows, {max} restarts take at least {DurationParser.Write(needed)} and do not fit into the window of {DurationParser.Write(policy.Window)}.",
            $"Remove `window` to count consecutive restarts, or set it to more than {DurationParser.Write(needed)} plus the time that the task runs before each failure."
        );
    }
}
