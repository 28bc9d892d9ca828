using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Reconcile.Stacks;

/// <summary>Records what a new stack revision changes, before any service is derived from it. Pure.</summary>
internal static class ReleasePlanner
{
    /// <returns>The stack with the release of this revision.</returns>
    public static Stack Begin(Snapshot state, Stack stack, StackRevision revision, DateTimeOffset now)
    {
        var present = state.GetServices(stack.Name).Where(s => s is { IsRemoved: false, OneOffOf: null }).ToList();
        if (present.Count > 0 && stack.Release?.Failure is null && present.TrueForAll(s => IsRunningWell(state, s)))
            stack = stack with { LastWorkingRevision = stack.AppliedRevision };

        var hasWorked = stack.LastWorkingRevision is not null || HasSucceeded(state, stack);
        var changes = FindChanges(state, stack, revision, present);
        AddHolds(state, revision, changes, hasWorked);

        // What worked at the time of a backup may be too old for the data.
        var endsRestore = revision.CreatedAt <= state.Settings.Restore?.ConfirmedAt;
        var unchanged = present.FindAll(s => !changes.ContainsKey(s.Name));
        var failing = unchanged.Where(s => changes.Count > 0 && IsFailing(state, s, now));
        return stack with
        {
            Release = new StackRelease(revision.Number, revision.CreatedAt)
            {
                Services = changes,
                PreviousRevision = FindPreviousRevision(state, stack),
                ChangedVariables = ListChangedVariables(state, stack),
                CanRollBack = hasWorked && revision.RollbackTo is null && !endsRestore,
                Independent =
                [
                    .. revision
                        .Services.Where(s => s.Release?.Rollback == RollbackScope.Service)
                        .SelectMany(s => new[] { s.Name, PreDeployJob.GetName(s.Name) }),
                    .. unchanged.Where(revision.LeavesAlone).Select(s => s.Name),
                ],
                AlreadyFailing = [.. failing.Select(s => s.Name)],
            },
        };
    }

    private static int FindPreviousRevision(Snapshot state, Stack stack) =>
        stack.Release?.Failure is not null || IsInterrupted(state, stack)
            ? stack.GetRevisionBeforeRelease()
            : stack.AppliedRevision;

    // A release covers the one that it interrupts, and every revision that was stored since the last round.
    private static List<string> ListChangedVariables(Snapshot state, Stack stack)
    {
        var interrupted = IsInterrupted(state, stack) ? stack.Release!.ChangedVariables : null;
        var stored = state.GetRevisions(stack.Name).Where(revision => revision.Number > stack.AppliedRevision);
        return [.. stored.SelectMany(revision => revision.ChangedVariables ?? []).Union(interrupted ?? [])];
    }

    private static bool IsInterrupted(Snapshot state, Stack stack) =>
        stack.Release is { Failure: null, CanRollBack: true } earlier
        && state.GetDeployments(stack.Name).LastOrDefault(d => d.Service is null && d.ToRevision == earlier.Revision)
            is { State: DeploymentState.Running or DeploymentState.Superseded } deployment
        && !DeploymentWatch.IsSettled(state, deployment);

    private static bool HasSucceeded(Snapshot state, Stack stack) =>
        state
            .GetDeployments(stack.Name)
            .Any(d =>
                d is { State: DeploymentState.Succeeded, Kind: DeploymentTrigger.Deploy }
                && d.CreatedAt >= stack.CreatedAt
            );

    /// <summary>Whether the service has converged, which it may do after its deployment has failed or was superseded.</summary>
    public static bool IsRunningWell(Snapshot state, Service service)
    {
        if (
            service is not { Rollback: null, IsHalted: false, IsStopped: false }
            || RolloutProgressLimit.HasStepsLeft(service, service.Rollout)
        )
            return false;
        if (service.Spec.Mode.IsJob)
            return service.Spec.Cron is not null || service.WantedReplicas == 0 || JobRunQueries.IsDone(state, service);
        var working = SlotTasks.GetCurrentTasks(state, service).Where(t => t.IsInService || t.HasCompleted);
        return working.DistinctBy(t => t.Slot).Count() >= (service.Spec.Mode.IsGlobal ? 1 : service.WantedReplicas);
    }

    private static bool IsFailing(Snapshot state, Service service, DateTimeOffset now) =>
        !service.Spec.Mode.IsJob
        && (
            state.GetTasks(service.Id).Any(t => t is { IsLive: true, IsCrashLooping: true })
            || RestartDecision.FindFinalFailure(state, service, now) is not null
        );

    private static SortedDictionary<string, ReleasedService> FindChanges(
        Snapshot state,
        Stack stack,
        StackRevision revision,
        List<Service> present
    )
    {
        var changes = new SortedDictionary<string, ReleasedService>(StringComparer.Ordinal);
        var left = present.ToDictionary(s => s.Name);
        foreach (var spec in revision.Services)
        {
            if (!left.Remove(spec.Name, out var service))
                changes[spec.Name] = new ReleasedService(Previous: null);
            else if (!revision.LeavesAlone(service) && (!service.Overrides.IsEmpty || !HasSameSpec(service, spec)))
                changes[spec.Name] = Describe(state, service);
        }

        foreach (var service in left.Values.Where(_ => revision.Prune))
            changes[service.Name] = Describe(state, service) with { IsRemoved = true };

        var named = revision.Services.Select(s => s.Name).ToHashSet();
        foreach (var (name, earlier) in FindUnfinished(state, stack))
        {
            var isRemoved = !named.Contains(name) && (revision.Prune || earlier.IsRemoved);
            changes[name] = earlier with { IsRemoved = isRemoved, HeldBy = [] };
        }

        return changes;
    }

    private static bool HasSameSpec(Service service, ServiceSpec spec) =>
        CanonicalJson.ComputeHash(service.FileSpec with { Container = service.Container })
        == CanonicalJson.ComputeHash(spec with { Container = spec.Container with { Generation = service.Generation } });

    private static ReleasedService Describe(Snapshot state, Service service)
    {
        var tasks = state.GetTasks(service.Id).Where(t => t.Revision == service.Revision).ToList();
        return new ReleasedService(service.FileSpec with { Container = service.Container })
        {
            WasBroken = !service.Spec.Mode.IsJob && tasks.Count > 0 && !tasks.Exists(t => t.HasWorked),
        };
    }

    // If a deploy interrupts a release, a rollback restores the last known good state from before both.
    private static IEnumerable<KeyValuePair<string, ReleasedService>> FindUnfinished(Snapshot state, Stack stack)
    {
        if (stack.Release is not { Failure: null, CanRollBack: true } earlier)
            return [];
        var isInterrupted = IsInterrupted(state, stack);
        return earlier.Services.Where(change =>
            state.FindService(stack.Name, change.Key) is var service
            && service?.Rollback is null
            && (isInterrupted || service is { IsHalted: true })
        );
    }

    /// <param name="hasWorked">
    /// False for a first deploy. Then a job holds back only the services with its image: Swarm files have no
    /// <c>depends_on</c>, and the job would wait for a database that waits for the job.
    /// </param>
    private static void AddHolds(
        Snapshot state,
        StackRevision revision,
        SortedDictionary<string, ReleasedService> changes,
        bool hasWorked
    )
    {
        var specs = revision.Services.ToDictionary(s => s.Name);
        var jobs = revision
            .Services.Where(PreDeployJob.Matches)
            .Select(job => (Job: job, Needs: DependencyFinder.FindAll(job.Name, name => specs.GetValueOrDefault(name))))
            .OrderBy(job => job.Needs.Count)
            .ToList();
        var candidates = revision
            .Services.Where(s => jobs.Count > 0 && changes.ContainsKey(s.Name) && !PreDeployJob.Matches(s))
            .Where(s => HasTasksToStart(state, state.FindService(revision.Stack, s.Name), s))
            .ToList();

        // A job does not hold back the dependencies of earlier jobs. Otherwise two jobs could block each other's
        // dependencies.
        foreach (var (job, needs) in jobs)
        {
            candidates.RemoveAll(s => needs.Contains(s.Name));
            foreach (var held in candidates.Where(s => hasWorked || s.Container.Image == job.Container.Image))
                changes[held.Name] = changes[held.Name] with { HeldBy = [.. changes[held.Name].HeldBy, job.Name] };
        }
    }

    private static bool HasTasksToStart(Snapshot state, Service? service, ServiceSpec spec) =>
        service is not { IsRemoved: false, Rollout: null }
        || CanonicalJson.ComputeHash(service.Container)
            != CanonicalJson.ComputeHash(spec.Container with { Generation = service.Generation })
        || !state.GetTasks(service.Id).Any(t => t.Revision == service.Revision && t.InServiceSince is not null);
}
