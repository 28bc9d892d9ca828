using System.Text.Json.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes the <c>x-gantry</c> section of a service.</summary>
internal static class GantryExtensionWriter
{
    public static JsonObject Of(ServiceSpec service, StackSpec stack) => new JsonObject()
        .Add("affinity", service.Placement.Affinities.Count > 0, () => Of(service.Placement.Affinities))
        .Add("anti_affinity", service.Placement.AntiAffinities.Count > 0, () => Of(service.Placement.AntiAffinities))
        .Add("cron", service.Cron is not null, () => Of(service.Cron!))
        .Add("ingress", service.Ingress.Count > 0, () => new JsonArray([.. service.Ingress.Select(r => IngressRouteWriter.Of(r, stack))]))
        .Add("job", service.Job is not null, () => Of(service.Job!))
        .Add("node_loss", service.NodeLoss is not null, () => Of(service.NodeLoss!))
        .Add("prefer", service.Placement.Preferences.Count > 0, () => new JsonArray([.. service.Placement.Preferences.Select(Of)]))
        .Add("probes", service.Container.Probes.Count > 0, () => new JsonArray([.. service.Container.Probes.Select(Of)]))
        .Add("release", service.Release is not null, () => Of(service.Release!))
        .Add("strategy", service.Placement.Strategy is not null, () => service.Placement.Strategy!.Value.ToString().ToLowerInvariant());

    private static JsonArray Of(IReadOnlyList<ServiceAffinity> affinities) => new(
    [
        .. affinities.Select(a => new JsonObject { ["service"] = Text(a.Service) }.Add("weight", a.Weight is not null, () => a.Weight)),
    ]);

    private static JsonObject Of(NodePreference preference) =>
        new() { ["constraint"] = Text(preference.Constraint), ["weight"] = preference.Weight };

    private static JsonObject Of(CronPolicy cron) => new JsonObject { ["schedule"] = Text(cron.Schedule) }
        .Add("history", cron.History is not null, () => cron.History)
        .Add("jitter", cron.Jitter > TimeSpan.Zero, () => Duration(cron.Jitter))
        .Add("missed", cron.Missed is CronMissedRunPolicy.Skip, () => "skip")
        .Add("overlap", cron.Overlap is not CronOverlapPolicy.Allow, () => cron.Overlap is CronOverlapPolicy.Forbid ? "forbid" : "replace")
        .Add("timezone", cron.TimeZone is not null, () => Text(cron.TimeZone!));

    // The completions, retries and the back-off are in "deploy".
    private static JsonObject Of(JobPolicy job) => new JsonObject()
        .Add("deadline", job.Deadline is not null, () => Duration(job.Deadline!.Value))
        .Add("parallelism", job.Parallelism is not null, () => job.Parallelism);

    private static JsonObject Of(NodeLossPolicy policy) => new JsonObject()
        .Add("replace_after", policy.Keeps || policy.ReplaceAfter > TimeSpan.Zero, () => policy.Keeps ? "never" : Duration(policy.ReplaceAfter))
        .Add("stop_after", policy.StopAfter is not null, () => Duration(policy.StopAfter!.Value));

    private static JsonObject Of(RolloutPolicy policy) => new JsonObject()
        .Add("drain", policy.Drain is not null, () => Duration(policy.Drain!.Value))
        .Add("keep_old", policy.KeepOld > TimeSpan.Zero, () => Duration(policy.KeepOld))
        .Add("progress_deadline", policy.ProgressDeadline is not null, () => Duration(policy.ProgressDeadline!.Value))
        .Add("rollback", policy.Rollback == RollbackScope.Service, () => "service")
        .Add("steps", policy.Steps.Count > 0, () => new JsonArray([.. policy.Steps.Select(s => new JsonObject { ["percent"] = s.Percent }.Add("pause", s.Pause is not null, () => Duration(s.Pause!.Value)))]))
        .Add("strategy", policy.Strategy != ReleaseStrategy.Rolling, () => policy.Strategy is ReleaseStrategy.Canary ? "canary" : "blue-green");

    private static JsonObject Of(HealthProbe probe)
    {
        var tree = new JsonObject { ["retries"] = probe.Retries };
        tree.Add("interval", probe.Interval is not null, () => Duration(probe.Interval!.Value));
        tree.Add("start_period", probe.StartPeriod > TimeSpan.Zero, () => Duration(probe.StartPeriod));
        tree.Add("timeout", probe.Timeout is not null, () => Duration(probe.Timeout!.Value));
        return tree
            .Add("command", probe.Kind is HealthProbeType.Command, () => Texts(probe.Command ?? []))
            .Add("http", probe.Kind is HealthProbeType.Http, () => new JsonObject { ["path"] = Text(probe.Path), ["port"] = probe.Port })
            .Add("tcp", probe.Kind is HealthProbeType.Tcp, () => new JsonObject { ["port"] = probe.Port });
    }
}
