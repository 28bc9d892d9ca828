using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Queries;

/// <summary>
/// Returns a service to an earlier revision of its containers, and to the settings that it had then, such as placement.
/// </summary>
internal static class ServiceRollbackExtensions
{
    extension(Transaction tx)
    {
        /// <summary>
        /// The revision from before the current update, or else the last one other than the current one, that had a
        /// task that worked. Null if there is none.
        /// </summary>
        public ServiceRevision? FindLastWorkingRevision(Service service)
        {
            var isToRunOn = service.Spec.Restart.Condition == RestartCondition.Any;
            var worked = tx
                .State.GetTasks(service.Id)
                .Where(t =>
                    t.Revision != service.Revision
                    && t.HasWorked
                    && !(t.HasCompleted && isToRunOn && t.EndedAt - t.InServiceSince < TaskStabilityCheck.MinStableTime)
                )
                .MaxBy(t => (t.Revision == service.Rollout?.FromRevision, t.CreatedAt));
            return worked is null ? null : tx.State.FindRevision(service.Id, worked.Revision);
        }

        /// <summary>Whether the action would change the update of the service. False while it has none.</summary>
        public bool Allows(Service service, RolloutAction action) =>
            service is { Rollout: { } rollout, IsRemoved: false }
            && action switch
            {
                RolloutAction.Pause => !rollout.IsPaused && !service.IsRollingBack,
                RolloutAction.Resume => rollout.IsPaused,
                RolloutAction.Promote => rollout.StepReachedAt is not null
                    && rollout.StepsDone < service.Release.Steps.Count,
                RolloutAction.Abort => !service.IsRollingBack && tx.FindLastWorkingRevision(service) is not null,
                RolloutAction.Unrecognized or _ => false,
            };

        /// <summary>
        /// Tasks of the revision that still run are left alone. A number of replicas set by a user is kept.
        /// </summary>
        /// <param name="reason">The reason for the rollback, for display.</param>
        /// <param name="isRequested">
        /// True if a user requested the rollback, rather than a failed deployment causing it.
        /// </param>
        public Service RollBack(
            Service service,
            ServiceRevision to,
            string reason,
            DateTimeOffset now,
            bool isRequested = false
        ) =>
            tx.PutRevised(
                service with
                {
                    FileSpec = (to.FileSpec ?? service.FileSpec) with { Container = to.Container },
                    Overrides = new ServiceOverrides { Replicas = service.Overrides.Replicas },
                    Generation = to.Container.Generation,
                    Rollback = new RecordedRollback(to.Number, reason, now)
                    {
                        IsRequested = isRequested,
                        Upgrade = tx.State.FindUndoneUpgrade(service, to.Container),
                    },
                    Rollout = service.CreateRolloutBackTo(to.Number, now),
                    HaltedRevision = null,
                    HaltReason = null,
                    UpdatedAt = now,
                },
                now
            );
    }

    /// <summary>
    /// Returns the service with a <see cref="Service.Generation"/> that no task has. After a rollback, some may have a later one
    /// than the service.
    /// </summary>
    public static Service WithNewContainers(this Snapshot state, Service service) =>
        service with
        {
            Generation =
                state
                    .GetRevisions(service.Id)
                    .Select(revision => revision.Container.Generation)
                    .Append(service.Generation)
                    .Max() + 1,
            Rollback = HasUndoneChange(state, service) ? service.Rollback : null,
        };

    /// <returns>Null unless a rollback to this spec would give data of the service's image to another one.</returns>
    public static UndoneUpgrade? FindUndoneUpgrade(this Snapshot state, Service service, ContainerSpec earlier)
    {
        var started = state
            .GetTasks(service.Id)
            .Where(task => task.Revision == service.Revision && task.Observed.StartedAt is not null)
            .ToList();
        if (started.Count == 0 || WritableStorage.FindUpgraded(earlier, service) is null)
            return null;
        return new UndoneUpgrade(
            service.Revision,
            HasRun: started.Exists(task => task.HasWorked || HasNeverExited(task))
        );
    }

    private static bool HasNeverExited(ServiceTask task) =>
        task is { State: TaskState.Running, Observed: { HasExited: false, LocalRestarts: null or { ExitCode: null } } };

    // A restart tries an earlier restart again, but not a release that was rolled back.
    private static bool HasUndoneChange(Snapshot state, Service service)
    {
        if (service.Rollback is not { IsOfStack: false } rollback)
            return true;
        var hash = CanonicalJson.ComputeHash(service.Container);
        var undone = state.GetRevisions(service.Id).Where(revision => revision.Number > rollback.ToRevision).ToList();
        return undone is []
            || undone.Exists(revision =>
                CanonicalJson.ComputeHash(revision.Container with { Generation = service.Generation }) != hash
            );
    }

    /// <summary>
    /// Before a blue-green switch, the restored tasks are still serving traffic and continue to do so.
    /// </summary>
    /// <returns>The rollout with which a rollback begins; null if it begins like any update.</returns>
    public static Rollout? CreateRolloutBackTo(this Service service, int revision, DateTimeOffset now) =>
        service.ServingRevision == revision
            ? new Rollout(service.Revision, revision, now) { StepReachedAt = now, IsRollback = true }
            : null;
}
