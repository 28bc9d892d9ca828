using System.Text.Json.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes the <c>x-gantry</c> section of a service.</summary>
internal static class GantryExtensionWriter
{
    public static JsonObject ToJson(ServiceSpec service, StackSpec stack) =>
        new JsonObject()
            .Add("affinity", service.Placement.Affinities.Count > 0, () => ToJson(service.Placement.Affinities))
            .Add("anti_affinity", service.Placement.AntiAffinities.Count > 0, () =>
                ToJson(service.Placement.AntiAffinities)
            )
            .Add("autoscale", service.Autoscale is not null, () => ToJson(service.Autoscale!))
            .Add("backup", service.Backup is not null, () => ToJson(service.Backup!, stack))
            .Add("cron", service.Cron is not null, () => ToJson(service.Cron!))
            .Add("disk", service.Container.Reservation.DiskBytes > 0, () =>
                WriteBytes(service.Container.Reservation.DiskBytes)
            )
            .Add("image_update", service.ImageUpdate is not null, () =>
                new JsonObject
                {
                    ["action"] = service.ImageUpdate!.Deploys ? "deploy" : "notify",
                    ["schedule"] = WriteText(service.ImageUpdate.Schedule),
                }
            )
            .Add("ingress", service.Ingress.Count > 0, () =>
                new JsonArray([.. service.Ingress.Select(r => IngressRouteWriter.ToJson(r, stack))])
            )
            .Add("job", service.Job is not null, () => ToJson(service.Job!))
            .Add("node_loss", service.NodeLoss is not null, () => ToJson(service.NodeLoss!))
            .Add("prefer", service.Placement.Preferences.Count > 0, () =>
                new JsonArray([.. service.Placement.Preferences.Select(ToJson)])
            )
            .Add("probes", service.Container.Probes.Count > 0, () =>
                new JsonArray([.. service.Container.Probes.Select(ToJson)])
            )
            .Add("release", service.Release is not null, () => ToJson(service.Release!))
            .Add("standby", service.Standby is not null, () => ToJson(service.Standby!))
            .Add("secret_env", service.Container.Secrets.Any(s => s.IsVariable), () =>
                new JsonObject(
                    service
                        .Container.Secrets.Where(s => s.IsVariable)
                        .Select(s => CreateMember(s.Target, GetSecretKey(s.Source, stack)))
                )
            )
            .Add("local_folders", service.Placement.LocalFolders is not null, () =>
                WriteTexts(service.Placement.LocalFolders!)
            )
            .Add("shared_folders", service.Placement.SharedFolders is not null, () =>
                WriteTexts(service.Placement.SharedFolders!)
            )
            .Add("strategy", service.Placement.Strategy is not null, () =>
                service.Placement.Strategy!.Value.ToString().ToLowerInvariant()
            );

    private static JsonArray ToJson(IReadOnlyList<ServiceAffinity> affinities) =>
        new([
            .. affinities.Select(a =>
                new JsonObject { ["service"] = WriteText(a.Service) }.Add("weight", a.Weight is not null, () =>
                    a.Weight
                )
            ),
        ]);

    private static JsonObject ToJson(NodePreference preference) =>
        new() { ["constraint"] = WriteText(preference.Constraint), ["weight"] = preference.Weight };

    private static JsonObject ToJson(AutoscalePolicy policy) =>
        new JsonObject { ["max"] = policy.Max, ["min"] = policy.Min }
            .Add("cpu", policy.CpuNanos > 0, () => WriteCpus(policy.CpuNanos))
            .Add("memory", policy.MemoryBytes > 0, () => WriteBytes(policy.MemoryBytes))
            .Add("requests", policy.RequestsPerSecond > 0, () => policy.RequestsPerSecond)
            .Add("scale_down_delay", policy.ScaleDownDelay is not null, () =>
                WriteDuration(policy.ScaleDownDelay!.Value)
            )
            .Add("warm_up", policy.WarmUp is not null, () => WriteDuration(policy.WarmUp!.Value));

    private static JsonObject ToJson(StandbyPolicy standby) =>
        new JsonObject { ["interval"] = WriteDuration(standby.Interval) }.Add(
            "max_pause",
            standby.MaxPause is not null,
            () => WriteDuration(standby.MaxPause!.Value)
        );

    private static JsonObject ToJson(DrillPolicy drill) =>
        new JsonObject { ["schedule"] = WriteText(drill.Schedule) }
            .Add("command", drill.Command is not null, () => WriteTexts(drill.Command!))
            .Add("timeout", drill.Timeout is not null, () => WriteDuration(drill.Timeout!.Value))
            .Add("wait_healthy", drill.SkipsHealthCheck, () => false);

    private static JsonObject ToJson(VolumeBackupPolicy backup, StackSpec stack) =>
        new JsonObject { ["keep"] = backup.Keep }
            .Add("command", backup.Command is not null, () => WriteTexts(backup.Command!))
            .Add("dump", backup.Dump is not null, () => WriteTexts(backup.Dump!))
            .Add("keep_daily", backup.KeepDaily != VolumeBackupPolicy.Default.KeepDaily, () => backup.KeepDaily)
            .Add("keep_hourly", backup.KeepHourly > 0, () => backup.KeepHourly)
            .Add("keep_monthly", backup.KeepMonthly > 0, () => backup.KeepMonthly)
            .Add("keep_weekly", backup.KeepWeekly != VolumeBackupPolicy.Default.KeepWeekly, () => backup.KeepWeekly)
            .Add("max_pause", backup.MaxPause is not null, () => WriteDuration(backup.MaxPause!.Value))
            .Add("pause", backup.Pause is not null, () => backup.Pause)
            .Add("schedule", backup.Schedule is not null, () => WriteText(backup.Schedule!))
            .Add("timeout", backup.Timeout is not null, () => WriteDuration(backup.Timeout!.Value))
            .Add("timezone", backup.TimeZone is not null, () => WriteText(backup.TimeZone!))
            .Add("verify", backup.Verify is not null, () => ToJson(backup.Verify!))
            .Add("volumes", backup.Volumes is not null, () =>
                WriteTexts(backup.Volumes!.Select(name => GetVolumeKey(name, stack)))
            );

    private static JsonObject ToJson(CronPolicy cron) =>
        new JsonObject { ["schedule"] = WriteText(cron.Schedule) }
            .Add("history", cron.History is not null, () => cron.History)
            .Add("jitter", cron.Jitter > TimeSpan.Zero, () => WriteDuration(cron.Jitter))
            .Add("missed", cron.Missed is CronMissedRunPolicy.Skip, () => "skip")
            .Add("overlap", cron.Overlap is not CronOverlapPolicy.Allow, () =>
                cron.Overlap is CronOverlapPolicy.Forbid ? "forbid" : "replace"
            )
            .Add("timezone", cron.TimeZone is not null, () => WriteText(cron.TimeZone!));

    // The completions, retries and the back-off are in "deploy".
    private static JsonObject ToJson(JobPolicy job) =>
        new JsonObject()
            .Add("deadline", job.Deadline is not null, () => WriteDuration(job.Deadline!.Value))
            .Add("parallelism", job.Parallelism is not null, () => job.Parallelism);

    private static JsonObject ToJson(NodeLossPolicy policy) =>
        new JsonObject()
            .Add("replace_after", policy.Keeps || policy.ReplaceAfter > TimeSpan.Zero, () =>
                policy.Keeps ? "never" : WriteDuration(policy.ReplaceAfter)
            )
            .Add("stop_after", policy.StopAfter is not null, () => WriteDuration(policy.StopAfter!.Value));

    private static JsonObject ToJson(RolloutPolicy policy) =>
        new JsonObject()
            .Add("drain", policy.Drain is not null, () => WriteDuration(policy.Drain!.Value))
            .Add("keep_old", policy.KeepOld > TimeSpan.Zero, () => WriteDuration(policy.KeepOld))
            .Add("max_error_rate", policy.MaxErrorRate is not null, () =>
                policy.MaxErrorRate < 1 ? $"{(decimal)policy.MaxErrorRate:0.##########%}" : "off"
            )
            .Add("watch", policy.Watch is not null, () => WriteDuration(policy.Watch!.Value))
            .Add("quorum_group", policy.QuorumGroup is not null, () => WriteText(policy.QuorumGroup!))
            .Add("progress_deadline", policy.ProgressDeadline is not null, () =>
                WriteDuration(policy.ProgressDeadline!.Value)
            )
            .Add("rollback", policy.Rollback == RollbackScope.Service, () => "service")
            .Add("steps", policy.Steps.Count > 0, () =>
                new JsonArray([
                    .. policy.Steps.Select(s =>
                        new JsonObject { ["percent"] = s.Percent }.Add("pause", s.Pause is not null, () =>
                            WriteDuration(s.Pause!.Value)
                        )
                    ),
                ])
            )
            .Add("strategy", policy.Strategy != ReleaseStrategy.Rolling, () =>
                policy.Strategy is ReleaseStrategy.Canary ? "canary" : "blue-green"
            );

    private static JsonObject ToJson(HealthProbe probe)
    {
        var tree = new JsonObject { ["retries"] = probe.Retries };
        tree.Add("interval", probe.Interval is not null, () => WriteDuration(probe.Interval!.Value));
        tree.Add("start_period", probe.StartPeriod > TimeSpan.Zero, () => WriteDuration(probe.StartPeriod));
        tree.Add("timeout", probe.Timeout is not null, () => WriteDuration(probe.Timeout!.Value));
        return tree.Add("command", probe.Kind is HealthProbeType.Command, () => WriteTexts(probe.Command ?? []))
            .Add("http", probe.Kind is HealthProbeType.Http, () =>
                new JsonObject { ["path"] = WriteText(probe.Path), ["port"] = probe.Port }
            )
            .Add("tcp", probe.Kind is HealthProbeType.Tcp, () => new JsonObject { ["port"] = probe.Port });
    }
}
