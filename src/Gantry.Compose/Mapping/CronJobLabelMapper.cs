using System.Globalization;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Turns the <c>swarm.cronjob.*</c> labels of services into schedules. source: crazy-max/swarm-cronjob, docs/usage
/// </summary>
internal static class CronJobLabelMapper
{
    private const string Prefix = "swarm.cronjob.";

    public static void Apply(IReadOnlyCollection<ServiceDeclaration> services)
    {
        var scheduler = services.FirstOrDefault(s =>
            s.Container.Image.Contains("/swarm-cronjob", StringComparison.Ordinal)
        );
        scheduler?.Scope.Log.Warn(
            scheduler.Value.Position,
            "no_effect",
            $"{scheduler.Value.Path} runs swarm-cronjob, which needs Swarm. Gantry runs the schedules of the swarm.cronjob labels itself.",
            "Remove the service. If it sets TZ, start each schedule with CRON_TZ= and that time zone."
        );
        foreach (var service in services.Where(s => s.Cron is null && IsTrue(s, "enable")))
        {
            if (IsLongRunning(service))
            {
                service.Scope.Log.Warn(
                    service.Value.Position,
                    "no_effect",
                    $"{service.Value.Path} runs all the time, so its swarm.cronjob labels have no effect: Gantry does not restart services on a schedule.",
                    "If it is a job, set `deploy.restart_policy.condition: none`."
                );
            }
            else
            {
                AddSchedule(service, scheduler?.Environment.GetValueOrDefault("TZ"));
            }
        }
    }

    private static bool IsLongRunning(ServiceDeclaration service) =>
        !service.Mode.IsJob
        && service.Replicas is not { Value: 0 }
        && (service.DeployRestart ?? service.Restart) is null or { Condition: RestartCondition.Any };

    private static void AddSchedule(ServiceDeclaration service, string? zone)
    {
        var fields = service
            .DeployLabels.GetValueOrDefault(Prefix + "schedule", "")
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields is [var first, .. var rest] && first.Split('=') is ["TZ" or "CRON_TZ", var named])
            (zone, fields) = (named, rest);
        service.Cron = new CronPolicy(CronPolicyMapper.ReadSchedule(AsValue(service, "schedule", Translate(fields))))
        {
            IsManual = service.Scope.Bundle.IsForPreview(),
            TimeZone = zone is { Length: > 0 } ? CronPolicyMapper.ReadZone(AsValue(service, "schedule", zone)) : null,
            Overlap = IsTrue(service, "skip-running") ? CronOverlapPolicy.Forbid : CronOverlapPolicy.Replace,
            Missed = CronMissedRunPolicy.Skip,
        };

        // `replicas: 0` only keeps Swarm from running the job at the deploy.
        var replicas = AsValue(service, "replicas", service.DeployLabels.GetValueOrDefault(Prefix + "replicas", "1"));
        if (!service.Mode.IsGlobal && replicas.ReadInt(min: 1) is { } count)
            service.Replicas = new ValueWithPosition<int>(count, replicas.Position);
    }

    // An expression without a crontab equivalent is left unchanged and rejected later.
    private static string Translate(string[] fields) =>
        fields switch
        {
            [var second, _, _, _, _, _] when int.TryParse(second, CultureInfo.InvariantCulture, out _) => string.Join(
                ' ',
                fields[1..]
            ),
            ["@every", var text] when DurationParser.Parse(text) is { Seconds: 0, TotalMinutes: >= 1 } interval =>
                interval switch
                {
                    { TotalMinutes: < 60 } when 60 % interval.Minutes == 0 => $"*/{interval.Minutes} * * * *",
                    { TotalHours: < 24, Minutes: 0 } when 24 % interval.Hours == 0 => $"0 */{interval.Hours} * * *",
                    { TotalHours: 24 } => "@daily",
                    _ => string.Join(' ', fields),
                },
            _ => string.Join(' ', fields),
        };

    private static bool IsTrue(ServiceDeclaration service, string label) =>
        service.DeployLabels.GetValueOrDefault(Prefix + label)?.ToLowerInvariant() is "true" or "t" or "1";

    private static YamlValue AsValue(ServiceDeclaration service, string label, string text) =>
        new(
            new YamlNode.Scalar(service.Value.Position, text, ScalarKind.Text),
            $"{service.Value.Path}.deploy.labels.{Prefix}{label}",
            service.Scope.Log
        );
}
