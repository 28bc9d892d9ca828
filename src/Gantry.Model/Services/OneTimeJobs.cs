namespace Gantry.Model.Services;

/// <summary>
/// Services that do their work once per version: <c>pre_deploy</c> commands, jobs without a schedule, and services that
/// others await with <c>service_completed_successfully</c>. A rollback does not run them, because migration tools
/// refuse a schema that is newer than they are.
/// </summary>
public static class OneTimeJobs
{
    /// <returns>The names of the services whose completion one of these waits for.</returns>
    public static HashSet<string> FindAwaited(IEnumerable<ServiceSpec> specs) =>
        [
            .. specs
                .SelectMany(s => s.DependsOn)
                .Where(d => d.Condition == DependencyCondition.CompletedSuccessfully)
                .Select(d => d.Service),
        ];

    /// <summary>Whether the service is one of them.</summary>
    /// <param name="awaited">See <see cref="FindAwaited"/>.</param>
    public static bool Contains(ServiceSpec spec, IReadOnlySet<string> awaited) =>
        spec.Mode.IsJob ? spec.Cron is null : spec.Mode == ServiceMode.Replicated && awaited.Contains(spec.Name);
}
