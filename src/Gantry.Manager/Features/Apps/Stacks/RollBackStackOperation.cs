using System.Collections.ObjectModel;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Makes an earlier revision of a stack its newest one. Services go back at once, without canary steps. Files of the
/// client are not needed.
/// </summary>
internal sealed class RollBackStackOperation(
    ControlOperationExecutor executor,
    StackAdmissionChecks checks,
    VolumeCopyInspector volumes,
    DataKeyCipher cipher
)
{
    /// <param name="revision">
    /// The revision to restore. Null selects the last working revision before the current one.
    /// </param>
    /// <param name="runsJobs">Runs the revision's <c>pre_deploy</c> commands and other one-time jobs again.</param>
    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        int? revision,
        bool runsJobs,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var found = await volumes.InspectProjectVolumesAsync(name, ct);
        List<string> volumesWithData =
        [
            .. found.Where(volume => volume.Value is not { HasData: false }).Select(volume => $"{volume.Key}"),
        ];
        var report = await executor.RunAsync(
            context =>
            {
                var outcome = Apply(
                    context,
                    checks,
                    new(name, revision, runsJobs, volumesWithData) { AcceptedDangers = call.AcceptedDangers },
                    condition,
                    call.Caller
                );
                return outcome is StackChangeOutcome.DeploymentStarted
                    ? outcome with
                    {
                        Warnings = [.. RestoreVariables(context, name), .. outcome.Warnings],
                    }
                    : outcome;
            },
            call,
            ct
        );
        return report with { Warnings = report.Outcome.Warnings };
    }

    /// <summary>Sets back the variables that had another value in the restored revision. Those that were added since stay.</summary>
    /// <returns>The warnings.</returns>
    private List<string> RestoreVariables(ChangeContext context, string name)
    {
        var state = context.Tx.State;
        if (state.GetEnvironment(name).Version == 0)
            return [];
        var (undone, restored) = (Read(context.Tx.Base), Read(state));
        var changed = restored
            .Where(variable => undone.GetValueOrDefault(variable.Key) != variable.Value)
            .ToDictionary();
        if (changed.Count == 0)
            return [];
        VariableChanges.Store(context, cipher, name, new ChangeVariablesRequest(changed));
        return
        [
            $"The rollback sets these stored variables back: {string.Join(", ", changed.Keys.Order(StringComparer.Ordinal))}.",
        ];

        IReadOnlyDictionary<string, string> Read(Snapshot snapshot) =>
            cipher.OpenBundle(snapshot.FindRunningRevision(name)!).StoredVariables
            ?? ReadOnlyDictionary<string, string>.Empty;
    }

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        StackAdmissionChecks checks,
        Request request,
        StackEtagPrecondition condition,
        Caller caller
    )
    {
        var name = request.Stack;
        var state = context.Tx.State;
        if (state.FindStack(name) is not { IsRemoved: false } stack)
            return NotFoundErrors.CreateForStack(name);
        if (condition.Check(name, stack) is { } conflict)
            return new StackChangeOutcome.PreconditionFailed(conflict);
        if (stack.FindRestoreObstacle() is { } obstacle)
            return new StackChangeOutcome.Rejected(obstacle);
        if ((request.Revision ?? FindLastGoodRevision(state, stack)) is not { } number)
            return new StackChangeOutcome.Rejected(
                $"Stack '{name}' has no earlier revision that was deployed successfully. "
            )
            {
                NextStep = NextSteps.ListRevisions(name),
            };
        if (state.FindStackRevision(name, number) is not { } earlier)
            return new StackChangeOutcome.NotFound(
                $"Stack '{name}' has no revision {number}, or it is no longer stored. "
            )
            {
                NextStep = NextSteps.ListRevisions(name),
            };
        if (number == stack.Revision)
            return ReportNewest(context, stack);

        var databases = ListKeptDatabases(state, earlier, request);
        earlier = KeepImages(KeepData(state, earlier, request.VolumesWithData), databases);
        earlier = earlier with
        {
            Services = [.. earlier.Services.Select(spec => SecretVersionSelector.KeepStoredValues(state, name, spec))],
        };
        var spec = new StackSpec(name, earlier.Services, earlier.Networks, earlier.Volumes);
        if (caller.CheckDeploy(state, spec) is { } forbidden)
            return forbidden;
        List<string> problems =
        [
            .. checks.Validate(state, spec, hidesOwners: caller.Stack is not null),
            .. FindMissingSecrets(state, spec),
        ];
        if (problems.Count > 0)
            return StackChangeOutcome.Rejected.FromProblems(problems);

        var to = stack.Revision + 1;
        context.Tx.Put(
            earlier with
            {
                Number = to,
                CreatedAt = context.Now,
                CreatedBy = context.Actor.Name,
                RollbackTo = number,
                RunsJobs = request.RunsJobs,
                FilesOf = null,
                IsAmendment = false,
                ChangedVariables = null,
            }
        );
        context.Tx.Put(
            StackHostPrivilegeDetector.WithPlain(state, stack, spec, caller.Access) with
            {
                Revision = to,
                Claims = StackResourceClaimCollector.Collect(spec),
                GrantedAccess = StackHostPrivilegeDetector.GetGrantedPrivileges(state, spec),
                UpdatedAt = context.Now,
                UpdatedBy = context.Actor.Name,
                IsStopped = false,
                IsDown = false,
                StoppedServices = null,
            }
        );
        var deployment = context.Begin(DeploymentTrigger.Rollback, name, null, stack.Revision, to) with
        {
            Message = $"Rollback to revision {number}",
        };
        context.Tx.Put(deployment);
        context.RecordDeployment(
            deployment,
            EventType.StackDeployed,
            $"{context.Actor} rolled stack {name} back to revision {number}. The new revision is {to}."
        );
        var pause = context.PauseSource(name, "rolled the stack back");
        return new StackChangeOutcome.DeploymentStarted(name, deployment.Id)
        {
            Warnings =
            [
                .. pause,
                .. CopyRules.FindStartWarnings(state, spec.Name),
                .. request.RunsJobs ? [] : DescribeSkippedJobs(state, earlier),
                .. databases.Select(database => database.DescribeKeptImage(number)),
                .. DescribeDowngrades(state, spec),
                .. StorageVerdicts
                    .FindWarnings(DeclaredStack.Read(state, name), DeclaredStack.Read(context.Tx.State, name))
                    .Select(StorageMessages.DescribeSwitch),
            ],
        };
    }

    private static StackChangeOutcome ReportNewest(ChangeContext context, Stack stack) =>
        stack.IsRolledBack()
            ? new StackChangeOutcome.Rejected(
                $"Revision {stack.Revision} of stack '{stack.Name}' has failed, and was rolled back. To try it again, repeat the change that made it."
            )
            : context.ReportUnchanged(
                stack.Name,
                service: null,
                $"Stack '{stack.Name}' is already at revision {stack.Revision}."
            );

    private static List<DatabaseUpgrade> ListKeptDatabases(Snapshot state, StackRevision target, Request request) =>
        [
            .. target
                .Services.Select(spec => DatabaseUpgrade.Find(state, target.Stack, spec))
                .OfType<DatabaseUpgrade>()
                .Where(change => change.IsBackwards() && !request.AcceptedDangers.Contains(change.GetDowngradeName())),
        ];

    private static StackRevision KeepImages(StackRevision target, List<DatabaseUpgrade> databases) =>
        target with
        {
            Services =
            [
                .. target.Services.Select(spec =>
                    databases.Find(kept => kept.Service.Name == spec.Name) is { } kept
                        ? spec.CopyImageFrom(kept.Service.Spec)
                        : spec
                ),
            ],
            DiffersFromFiles = target.DiffersFromFiles || databases.Count > 0,
        };

    private static StackRevision KeepData(Snapshot state, StackRevision target, IReadOnlyList<string> volumes)
    {
        List<ServiceSpec> services =
        [
            .. target.Services.Select(spec => ProjectVolumeRules.KeepData(state, target.Stack, spec, volumes)),
        ];
        var mounted = volumes.Where(volume => services.Exists(spec => spec.Container.MountsVolume(volume)));
        return target with
        {
            Services = services,
            Volumes = [.. target.Volumes.UnionBy(mounted.Select(name => new VolumeSpec(name)), volume => volume.Name)],
        };
    }

    private static IEnumerable<string> DescribeDowngrades(Snapshot state, StackSpec target)
    {
        foreach (var spec in target.Services)
        {
            var service = state.FindService(target.Name, spec.Name);
            if (service is not { IsRemoved: false, Spec.Mode.IsJob: false })
                continue;
            if (
                DatabaseUpgrade.Find(state, target.Name, spec) is null
                && WritableStorage.FindUpgraded(spec.Container, service) is { } storage
            )
                yield return $"{service.FullName} returns to image {spec.Container.Image}, which may not be able to read what the "
                    + $"newer image wrote to {storage}.";
        }
    }

    private static IEnumerable<string> DescribeSkippedJobs(Snapshot state, StackRevision target)
    {
        var awaited = OneTimeJobs.FindAwaited(target.Services);
        var skipped = target
            .Services.Where(spec => OneTimeJobs.Contains(spec, awaited) && !IsDeployed(state, target.Stack, spec))
            .Select(spec => spec.Name)
            .ToList();
        if (skipped.Count > 0)
            yield return $"The rollback does not run {string.Join(", ", skipped)}. To run the jobs of that revision: gantry stack rollback {target.Stack} {target.Number} --run-jobs";
    }

    private static bool IsDeployed(Snapshot state, string stack, ServiceSpec spec)
    {
        var job = state.FindService(stack, spec.Name);
        if (job is null)
            return false;
        var wanted = spec.Container with { Generation = job.Generation };
        return CanonicalJson.ComputeHash(job.Container) == CanonicalJson.ComputeHash(wanted);
    }

    private static int? FindLastGoodRevision(Snapshot state, Stack stack) =>
        state
            .GetDeployments(stack.Name)
            .Where(deployment => HasReleasedStack(deployment) && deployment.CreatedAt >= stack.CreatedAt)
            .Select(deployment => (int?)deployment.ToRevision)
            .Append(stack.LastWorkingRevision)
            .Where(number => number < stack.Revision && state.FindStackRevision(stack.Name, number.Value) is not null)
            .Max();

    private static bool HasReleasedStack(Deployment deployment) =>
        deployment.State == DeploymentState.Succeeded
        && deployment.Service is null
        && deployment.Kind is DeploymentTrigger.Deploy or DeploymentTrigger.Rollback;

    // Ten versions of each secret are kept, as for revisions, but a secret may have changed more often than the stack.
    private static IEnumerable<string> FindMissingSecrets(Snapshot state, StackSpec spec) =>
        spec.Services.SelectMany(service =>
            FindMissingVersions(state, service, SecretKind.Secret)
                .Concat(FindMissingVersions(state, service, SecretKind.Config))
        );

    private static IEnumerable<string> FindMissingVersions(Snapshot state, ServiceSpec service, SecretKind kind)
    {
        foreach (var grant in service.Container.GetGrants(kind))
        {
            if (state.FindSecret(kind, grant.Source, grant.Version) is null)
                yield return $"Service '{service.Name}': version {grant.Version} of the {SecretKindNames.Format(kind)} {grant.Source} is no longer stored. Deploy the stack from its compose files instead.";
        }
    }

    /// <summary>A rollback, with what the nodes have reported for it.</summary>
    /// <param name="VolumesWithData">The volumes of relative mounts that a container may have changed.</param>
    internal sealed record Request(string Stack, int? Revision, bool RunsJobs, IReadOnlyList<string> VolumesWithData)
    {
        /// <summary>A database gets an older image only if they name its downgrade.</summary>
        public IReadOnlyList<string> AcceptedDangers { get; init; } = [];
    }
}
