using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Usage;

/// <summary>The share of failed requests above which an update fails. Pure.</summary>
/// <param name="Watch">How long the update waits for errors. Null for the default limit, which waits only after it has seen some.</param>
internal sealed record RequestLimit(double MaxErrorRate, TimeSpan? Watch)
{
    public static readonly RequestLimit Default = new(0.9, Watch: null);

    private static readonly TimeSpan DefaultWatch = TimeSpan.FromMinutes(1);

    /// <returns>Null if the service has no update that is judged by its requests.</returns>
    public static RequestLimit? Find(Service service)
    {
        if (
            service
                is not {
                    Rollout.IsRollback: false,
                    FileSpec.Ingress.Count: > 0,
                    IsRollingBack: false,
                    WantedReplicas: > 0,
                    FailureAction: not UpdateFailureAction.Continue
                }
            || service.Rollout.ToRevision != service.Revision
        )
            return null;
        if (service.Release.MaxErrorRate is { } rate)
            return rate < 1 ? new(rate, service.Release.Watch ?? DefaultWatch) : null;

        // A program may answer 503 while it converts its data, and must not be rolled back then.
        var hasStorage = WritableStorage
            .GetAll(service.Container)
            .Concat(service.GetAnonymousPaths(service.Container))
            .Any();
        var isSideBySide =
            service.Release.Strategy != ReleaseStrategy.BlueGreen
            && (service.WantedReplicas > 1 || service.UpdatePolicy.Order != UpdateOrder.StopFirst);
        return isSideBySide && !hasStorage ? Default : null;
    }

    /// <returns>Null if the update that is under way has none.</returns>
    public static RequestCheck? FindCheck(Service service) =>
        service.RequestCheck is { } check
        && check.RolloutStartedAt == service.Rollout?.StartedAt
        && Find(service) is not null
            ? check
            : null;

    /// <returns>Since when new tasks get requests; null if none does yet.</returns>
    public static DateTimeOffset? FindServingSince(Snapshot state, Service service) =>
        service.Release.Strategy == ReleaseStrategy.BlueGreen
            ? service.Rollout?.StepReachedAt
            : state
                .GetTasks(service.Id)
                .Where(task => task.IsLive && task.Revision == service.Revision)
                .Min(task => task.InServiceSince);
}
