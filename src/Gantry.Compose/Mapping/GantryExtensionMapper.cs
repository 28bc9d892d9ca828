using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a service's <c>x-gantry</c>: settings that compose has no key for.</summary>
internal static class GantryExtensionMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<HealthProbe>> HttpTable = new(
        "services.*.x-gantry.probe.http",
        new Dictionary<string, Action<ImmutableRecordBuilder<HealthProbe>, YamlValue>>
        {
            ["path"] = static (d, v) => d.Value = d.Value with { Path = ReadPath(v) },
            ["port"] = static (d, v) => d.Value = d.Value with { Port = ReadPort(v) },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<HealthProbe>> TcpTable = new(
        "services.*.x-gantry.probe.tcp",
        new Dictionary<string, Action<ImmutableRecordBuilder<HealthProbe>, YamlValue>>
        {
            ["port"] = static (d, v) => d.Value = d.Value with { Port = ReadPort(v) },
        }
    );

    public static readonly ComposeKeyTable<HealthProbeDeclaration> ProbeTable = new(
        "services.*.x-gantry.probe",
        new Dictionary<string, Action<HealthProbeDeclaration, YamlValue>>
        {
            ["command"] = static (p, v) => p.Set(v, new HealthProbe(HealthProbeType.Command, Command: ReadCommand(v))),
            ["http"] = static (p, v) => p.Set(v, ReadEndpoint(v, HealthProbeType.Http, HttpTable)),
            ["interval"] = static (p, v) => p.Interval = ReadPositiveDuration(v),
            ["retries"] = static (p, v) => p.Retries = v.ReadInt(min: 1) ?? p.Retries,
            ["start_period"] = static (p, v) => p.StartPeriod = v.ReadDuration() ?? default,
            ["tcp"] = static (p, v) => p.Set(v, ReadEndpoint(v, HealthProbeType.Tcp, TcpTable)),
            ["timeout"] = static (p, v) => p.Timeout = ReadPositiveDuration(v),
        }
    );

    public static readonly ComposeKeyTable<ServiceDeclaration> Table = new(
        "services.*.x-gantry",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["affinity"] = static (s, v) => AffinityMapper.Read(s, v, isApart: false),
            ["anti_affinity"] = static (s, v) => AffinityMapper.Read(s, v, isApart: true),
            ["autoscale"] = static (s, v) => s.Autoscale = AutoscalePolicyMapper.Read(v),
            ["backup"] = static (s, v) => s.Backup = VolumeBackupPolicyMapper.Read(v),
            ["cron"] = static (s, v) =>
                s.Cron = CronPolicyMapper.Read(v) with
                {
                    IsManual = s.Scope.Bundle.IsForPreview() && !CronPolicyMapper.IsInPreviewFile(v),
                },
            ["disk"] = static (s, v) => s.DiskBytes = v.ReadByteSize() ?? 0,
            ["image_update"] = static (s, v) => s.ImageUpdate = ImageUpdatePolicyMapper.Read(v),
            ["ingress"] = IngressRouteMapper.Read,
            ["job"] = static (s, v) => s.Job = JobPolicyMapper.Read(v),
            ["node_loss"] = static (s, v) => s.NodeLoss = NodeLossPolicyMapper.Read(v),
            ["prefer"] = NodePreferenceMapper.Read,
            ["probe"] = static (s, v) => AddProbe(s, v),
            ["probes"] = static (s, v) =>
            {
                foreach (var item in v.ReadItems())
                    AddProbe(s, item);
            },
            ["release"] = RolloutPolicyMapper.Read,
            ["standby"] = static (s, v) => s.Standby = StandbyPolicyMapper.Read(v),
            ["secret_env"] = SecretMountMapper.ReadVariables,
            ["local_folders"] = static (s, v) => s.LocalFolders.AddRange(v.ReadItems()),
            ["shared_folders"] = static (s, v) => s.SharedFolders.AddRange(v.ReadItems()),
            ["strategy"] = static (s, v) =>
                s.Placement = v.TryChoice(SchedulingStrategyNames.All, out var strategy)
                    ? s.Placement with
                    {
                        Strategy = strategy,
                    }
                    : s.Placement,
        }
    );

    private static void AddProbe(ServiceDeclaration service, YamlValue value)
    {
        var declaration = new HealthProbeDeclaration();
        ProbeTable.Read(value, declaration);
        if (declaration.Finish(value) is { } probe)
            service.Container = service.Container with { Probes = [.. service.Container.Probes, probe] };
    }

    private static HealthProbe ReadEndpoint(
        YamlValue value,
        HealthProbeType kind,
        ComposeKeyTable<ImmutableRecordBuilder<HealthProbe>> table
    )
    {
        var builder = new ImmutableRecordBuilder<HealthProbe>(new HealthProbe(kind));
        table.Read(value, builder);
        if (builder.Value.Port == 0)
            value.ReportError("bad_probe", $"{value.Path} needs a port.", "Add `port:` with the container port.");
        return builder.Value;
    }

    public static TimeSpan? ReadPositiveDuration(YamlValue value)
    {
        if (value.ReadDuration() is not { } duration || duration > TimeSpan.Zero)
            return value.ReadDuration();
        value.ReportError("bad_duration", $"{value.Path} must be more than 0.");
        return null;
    }

    public static int ReadPort(YamlValue value)
    {
        var port = value.ReadInt(min: 1) ?? 0;
        if (port > ushort.MaxValue)
            value.ReportError("bad_port", $"{value.Path} must be a port from 1 to 65535, but it is {value.Shown}.");
        return port;
    }

    private static string ReadPath(YamlValue value)
    {
        var path = value.ReadNonEmptyString() ?? "/";
        if (!path.StartsWith('/') || path.Any(c => char.IsControl(c) || c is ' '))
            value.ReportError(
                "bad_probe",
                $"{value.Path} must be a path that starts with '/', but it is {value.Shown}."
            );
        return path;
    }

    public static IReadOnlyList<string> ReadCommand(YamlValue value)
    {
        var words =
            value.Node is Reading.YamlNode.Scalar
                ? ShellWordSplitter.Split(value.ReadString() ?? "")
                : ContainerSettingParser.ParseStrings(value);
        if (words is null or [])
            value.ReportError(
                "bad_command",
                $"{value.Path} is not a valid command.",
                "Write it as a list: [\"pg_isready\", \"-q\"]."
            );
        return words ?? [];
    }
}
