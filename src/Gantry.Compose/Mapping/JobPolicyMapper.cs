using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.job</c> of a service, and the <c>deploy</c> settings for its runs.</summary>
internal static class JobPolicyMapper
{
    public static readonly ComposeKeyTable<ComposeJobDeclaration> Table = new(
        "services.*.x-gantry.job",
        new Dictionary<string, Action<ComposeJobDeclaration, YamlValue>>
        {
            ["backoff"] = static (d, v) =>
                d.Backoff = v.ReadDuration() is { } delay ? new ValueWithPosition<TimeSpan>(delay, v.Position) : null,
            ["completions"] = static (d, v) =>
                d.Completions = v.ReadInt() is { } count ? new ValueWithPosition<int>(count, v.Position) : null,
            ["deadline"] = static (d, v) =>
                d.Policy = d.Policy with { Deadline = GantryExtensionMapper.ReadPositiveDuration(v) },
            ["parallelism"] = static (d, v) => d.Policy = d.Policy with { Parallelism = v.ReadInt(min: 1) },
            ["retries"] = static (d, v) =>
                d.Retries = v.ReadInt() is { } count ? new ValueWithPosition<int>(count, v.Position) : null,
        }
    );

    public static ComposeJobDeclaration Read(YamlValue value)
    {
        var declaration = new ComposeJobDeclaration();
        Table.Read(value, declaration);
        return declaration;
    }

    /// <summary>A service with a schedule or job settings is implicitly a job.</summary>
    public static ServiceMode ResolveMode(ServiceDeclaration service) =>
        (service.Job is not null || service.Cron is not null, service.Mode) switch
        {
            (true, ServiceMode.Replicated) => ServiceMode.ReplicatedJob,
            (true, ServiceMode.Global) => ServiceMode.GlobalJob,
            var (_, mode) => mode,
        };

    /// <summary>
    /// A job restarts on failure by default. It cannot restart always, because it would never complete.
    /// </summary>
    public static RestartPolicy ResolveRestartPolicy(ServiceDeclaration service)
    {
        var policy = service.DeployRestart ?? service.Restart ?? new RestartPolicy(RestartCondition.OnFailure);
        if (policy.Condition == RestartCondition.Any && FindConditionPosition(service) is { } declared)
        {
            service.Scope.Log.AddError(
                declared,
                "conflict",
                $"{service.Value.Path} is a job, but its restart policy also restarts it after it has succeeded.",
                "Use `on-failure` or `none`, or remove the restart policy."
            );
        }

        policy =
            policy.Condition == RestartCondition.None ? policy : policy with { Condition = RestartCondition.OnFailure };
        return service.Job is { } job ? With(policy, job, service) : policy;
    }

    private static RestartPolicy With(RestartPolicy policy, ComposeJobDeclaration job, ServiceDeclaration service)
    {
        if (
            job.Retries is { } retries
            && retries.Value != (policy.Condition == RestartCondition.None ? 0 : policy.MaxAttempts ?? retries.Value)
        )
            ReportConflict(retries.At, "retries", "the number of attempts");
        if (job.Backoff is { } backoff && policy.Delay > TimeSpan.Zero && policy.Delay != backoff.Value)
            ReportConflict(backoff.At, "backoff", "the delay");
        return policy with
        {
            MaxAttempts = job.Retries?.Value ?? policy.MaxAttempts,
            Delay = job.Backoff?.Value ?? policy.Delay,
        };

        void ReportConflict(SourcePosition position, string key, string other) =>
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{service.Value.Path}.x-gantry.job.{key} conflicts with {other} of the service's restart policy.",
                "Keep one of them."
            );
    }

    private static SourcePosition? FindConditionPosition(ServiceDeclaration service)
    {
        var map = service.Value.Node as YamlNode.Mapping;
        return service.DeployRestart is null
            ? map?["restart"]?.Position
            : (((map?["deploy"] as YamlNode.Mapping)?["restart_policy"] as YamlNode.Mapping)?["condition"])?.Position;
    }
}
