using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Jobs;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary><c>x-gantry.job</c> of a service, and what <c>deploy</c> says about its runs.</summary>
internal static class JobPolicyMapper
{
    public static readonly ComposeKeyTable<ComposeJobDeclaration> Table = new(
        "services.*.x-gantry.job",
        new Dictionary<string, Action<ComposeJobDeclaration, YamlValue>>
        {
            ["backoff"] = static (d, v) => d.Backoff = v.Duration() is { } delay ? new ValueWithPosition<TimeSpan>(delay, v.Position) : null,
            ["completions"] = static (d, v) => d.Completions = v.Int() is { } count ? new ValueWithPosition<int>(count, v.Position) : null,
            ["deadline"] = static (d, v) => d.Policy = d.Policy with { Deadline = GantryExtensionMapper.Positive(v) },
            ["parallelism"] = static (d, v) => d.Policy = d.Policy with { Parallelism = v.Int(least: 1) },
            ["retries"] = static (d, v) => d.Retries = v.Int() is { } count ? new ValueWithPosition<int>(count, v.Position) : null,
        });

    public static ComposeJobDeclaration Read(YamlValue value)
    {
        var draft = new ComposeJobDeclaration();
        Table.Read(value, draft);
        return draft;
    }

    /// <summary>A service with a schedule, or with settings for a job, is a job without saying so again.</summary>
    public static ServiceMode ModeOf(ServiceDeclaration service) => (service.Job is not null || service.Cron is not null, service.Mode) switch
    {
        (true, ServiceMode.Replicated) => ServiceMode.ReplicatedJob,
        (true, ServiceMode.Global) => ServiceMode.GlobalJob,
        var (_, mode) => mode,
    };

    /// <summary>A job restarts on failure unless the file says otherwise; what runs for ever is no job.</summary>
    public static RestartPolicy RestartOf(ServiceDeclaration service)
    {
        var policy = service.DeployRestart ?? service.Restart ?? new RestartPolicy(RestartCondition.OnFailure);
        if (policy.Condition == RestartCondition.Any && WrittenCondition(service) is { } written)
        {
            service.Scope.Log.Error(
                written, "conflict", $"{service.Value.Path} is a job, but its restart policy also restarts it after it has succeeded.", "Use `on-failure` or `none`, or remove the restart policy.");
        }

        policy = policy.Condition == RestartCondition.None ? policy : policy with { Condition = RestartCondition.OnFailure };
        return service.Job is { } job ? With(policy, job, service) : policy;
    }

    private static RestartPolicy With(RestartPolicy policy, ComposeJobDeclaration job, ServiceDeclaration service)
    {
        if (job.Retries is { } retries && retries.Value != (policy.Condition == RestartCondition.None ? 0 : policy.MaxAttempts ?? retries.Value))
            Conflict(retries.At, "retries", "the number of attempts");
        if (job.Backoff is { } backoff && policy.Delay > TimeSpan.Zero && policy.Delay != backoff.Value)
            Conflict(backoff.At, "backoff", "the delay");
        return policy with { MaxAttempts = job.Retries?.Value ?? policy.MaxAttempts, Delay = job.Backoff?.Value ?? policy.Delay };

        void Conflict(SourcePosition at, string key, string other) =>
            service.Scope.Log.Error(at, "conflict", $"{service.Value.Path}.x-gantry.job.{key} conflicts with {other} of the service's restart policy.", "Keep one of them.");
    }

    private static SourcePosition? WrittenCondition(ServiceDeclaration service)
    {
        var map = service.Value.Node as YamlNode.Mapping;
        return service.DeployRestart is null ? map?["restart"]?.Position
            : (((map?["deploy"] as YamlNode.Mapping)?["restart_policy"] as YamlNode.Mapping)?["condition"])?.Position;
    }
}

/// <summary><c>x-gantry.job</c> while its keys are being read.</summary>
internal sealed class ComposeJobDeclaration
{
    public JobPolicy Policy { get; set; } = JobPolicy.Default;

    /// <summary>Null when nothing is set that the rest of the service does not say.</summary>
    public JobPolicy? Settings => Policy == JobPolicy.Default ? null : Policy;

    public ValueWithPosition<int>? Completions { get; set; }

    public ValueWithPosition<int>? Retries { get; set; }

    public ValueWithPosition<TimeSpan>? Backoff { get; set; }
}

/// <summary><c>x-gantry.cron</c> of a service: when it runs.</summary>
internal static class CronPolicyMapper
{
    // Any time will do: a schedule that has no time in the decades after it never has one.
    private static readonly DateTimeOffset SomeTime = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly Dictionary<string, CronOverlapPolicy> Overlaps = new() { ["allow"] = CronOverlapPolicy.Allow, ["forbid"] = CronOverlapPolicy.Forbid, ["replace"] = CronOverlapPolicy.Replace };

    private static readonly Dictionary<string, CronMissedRunPolicy> Misses = new() { ["run"] = CronMissedRunPolicy.Run, ["skip"] = CronMissedRunPolicy.Skip };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<CronPolicy>> Table = new(
        "services.*.x-gantry.cron",
        new Dictionary<string, Action<ImmutableRecordBuilder<CronPolicy>, YamlValue>>
        {
            ["history"] = static (d, v) => d.Value = d.Value with { History = v.Int(least: 1) },
            ["jitter"] = static (d, v) => d.Value = d.Value with { Jitter = v.Duration() ?? default },
            ["missed"] = static (d, v) => d.Value = v.TryChoice(Misses, out var missed) ? d.Value with { Missed = missed } : d.Value,
            ["overlap"] = static (d, v) => d.Value = v.TryChoice(Overlaps, out var overlap) ? d.Value with { Overlap = overlap } : d.Value,
            ["schedule"] = static (d, v) => d.Value = d.Value with { Schedule = ReadSchedule(v) },
            ["timezone"] = static (d, v) => d.Value = d.Value with { TimeZone = ReadZone(v) },
        });

    public static CronPolicy Read(YamlValue value)
    {
        var draft = new ImmutableRecordBuilder<CronPolicy>(new CronPolicy(""));
        Table.Read(value, draft);
        if (value.Node is YamlNode.Mapping map && map["schedule"] is null)
            value.Error("bad_schedule", $"{value.Path} has no schedule.", "Add one, for example `schedule: \"0 3 * * *\"` for every night at three.");
        return draft.Value;
    }

    public static string ReadSchedule(YamlValue value)
    {
        if (value.Word() is not { } text)
            return "";
        if (CronSchedule.TryParse(text, null) is not { } schedule)
        {
            var fields = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;
            value.Error("bad_schedule", $"{value.Path} is not a valid schedule: {value.Shown}.", fields is 6 or 7
                ? "Remove the fields for seconds and years. Use only minute, hour, day of the month, month, day of the week."
                : "Write minute, hour, day of the month, month and day of the week, for example `0 3 * * *`, or @hourly, @daily, @weekly, @monthly.");
        }
        else if (schedule.Next(SomeTime) is null)
        {
            value.Error("bad_schedule", $"{value.Path} never runs: no date matches {value.Shown}.", "Correct the day or the month of the schedule.");
        }

        return text;
    }

    public static string? ReadZone(YamlValue value)
    {
        if (value.Word() is { } name && CronSchedule.FindZone(name) is null)
            value.Error("bad_schedule", $"{value.Path}: unknown time zone {value.Shown}.", "Use a name such as Europe/Berlin. If the name is correct, install the package tzdata on the server. The default is UTC.");
        return value.Node is YamlNode.Scalar { Text: { Length: > 0 } text } ? text : null;
    }
}
