using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Backups;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.backup</c> of a service: the scheduled backups of its volumes.</summary>
internal static class VolumeBackupPolicyMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<DrillPolicy>> DrillTable = new(
        "services.*.x-gantry.backup.verify",
        new Dictionary<string, Action<ImmutableRecordBuilder<DrillPolicy>, YamlValue>>
        {
            ["command"] = static (d, v) => d.Value = d.Value with { Command = GantryExtensionMapper.ReadCommand(v) },
            ["schedule"] = static (d, v) => d.Value = d.Value with { Schedule = ReadSchedule(v) },
            ["timeout"] = static (d, v) =>
                d.Value = d.Value with { Timeout = GantryExtensionMapper.ReadPositiveDuration(v) },
            ["wait_healthy"] = static (d, v) => d.Value = d.Value with { SkipsHealthCheck = v.ReadBool() == false },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<VolumeBackupPolicy>> Table = new(
        "services.*.x-gantry.backup",
        new Dictionary<string, Action<ImmutableRecordBuilder<VolumeBackupPolicy>, YamlValue>>
        {
            ["command"] = static (d, v) => d.Value = d.Value with { Command = GantryExtensionMapper.ReadCommand(v) },
            ["dump"] = static (d, v) => d.Value = d.Value with { Dump = GantryExtensionMapper.ReadCommand(v) },
            ["keep"] = static (d, v) => d.Value = d.Value with { Keep = v.ReadInt(min: 1) ?? d.Value.Keep },
            ["keep_daily"] = static (d, v) =>
                d.Value = d.Value with { KeepDaily = v.ReadInt(min: 0) ?? d.Value.KeepDaily },
            ["keep_hourly"] = static (d, v) => d.Value = d.Value with { KeepHourly = v.ReadInt(min: 0) ?? 0 },
            ["keep_monthly"] = static (d, v) => d.Value = d.Value with { KeepMonthly = v.ReadInt(min: 0) ?? 0 },
            ["keep_weekly"] = static (d, v) =>
                d.Value = d.Value with { KeepWeekly = v.ReadInt(min: 0) ?? d.Value.KeepWeekly },
            ["max_pause"] = static (d, v) =>
                d.Value = d.Value with { MaxPause = GantryExtensionMapper.ReadPositiveDuration(v) },
            ["pause"] = static (d, v) => d.Value = d.Value with { Pause = v.ReadBool() },
            ["schedule"] = static (d, v) => d.Value = d.Value with { Schedule = ReadSchedule(v) },
            ["timeout"] = static (d, v) =>
                d.Value = d.Value with { Timeout = GantryExtensionMapper.ReadPositiveDuration(v) },
            ["timezone"] = static (d, v) => d.Value = d.Value with { TimeZone = CronPolicyMapper.ReadZone(v) },
            ["verify"] = static (d, v) => d.Value = d.Value with { Verify = ReadDrill(v) },
            ["volumes"] = static (d, v) => d.Value = d.Value with { Volumes = ContainerSettingParser.ParseStrings(v) },
        }
    );

    /// <returns>The policy, with the file's keys in place of volume names.</returns>
    public static ValueWithPosition<VolumeBackupPolicy> Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<VolumeBackupPolicy>(VolumeBackupPolicy.Default);
        Table.Read(value, builder);
        return new ValueWithPosition<VolumeBackupPolicy>(builder.Value, value.Position);
    }

    /// <summary>Checks the policy against the service, and resolves the names of its volumes.</summary>
    public static VolumeBackupPolicy? Complete(ServiceDeclaration service, ContainerSpec container, ServiceMode mode)
    {
        if (service.Backup is not { Value: var policy, At: var position })
            return null;
        var path = $"{service.Value.Path}.x-gantry.backup";
        if (mode.IsJob)
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{path} needs a service that keeps running, but this one is a job.",
                "Move it to a service that mounts the same volume."
            );
        if (policy.MaxPause is not null && !policy.NeedsPause())
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{path}.max_pause has no effect without a pause.",
                "Add `pause: true`, or remove it."
            );
        if (policy is { Pause: true, Dump: not null, Volumes: null })
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{path}.pause has no effect, because only the dump is saved.",
                "Remove it, or list the volumes that are saved beside the dump in `volumes`."
            );
        if (policy.MaxPause > VolumeBackupPolicy.LongestMaxPause)
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{path}.max_pause is longer than a day.",
                "Use at most 24h."
            );
        if (policy.Volumes is [])
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{path}.volumes is empty.",
                "Remove it to back up all volumes of the service."
            );
        return policy with { Volumes = policy.Volumes?.Select(Resolve).ToList() };

        string Resolve(string key)
        {
            if (
                service.Scope.Volumes.TryGetValue(key, out var volume)
                && container.GetVolumeNames().Contains(volume.Name)
            )
                return volume.Name;
            service.Scope.Log.AddError(
                position,
                "undefined_volume",
                $"{path} names the volume {ComposeProblemCollector.Quote(key)}, which the service does not mount.",
                "Use a named volume from the service's `volumes`."
            );
            return key;
        }
    }

    private static string ReadSchedule(YamlValue value) =>
        value.Node is YamlNode.Scalar && value.ReadString() == BackupSettings.Off
            ? BackupSettings.Off
            : CronPolicyMapper.ReadSchedule(value);

    private static DrillPolicy ReadDrill(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<DrillPolicy>(new DrillPolicy("@weekly"));
        DrillTable.Read(value, builder);
        return builder.Value;
    }
}
