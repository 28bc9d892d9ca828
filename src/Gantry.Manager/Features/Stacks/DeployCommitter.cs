using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.ProjectFiles;
using Gantry.Manager.Features.RegistryLogins;
using Gantry.Manager.Features.Secrets;
using Gantry.Manager.Orchestration.Dangers;
using Gantry.Manager.Orchestration.Planning.Conditions;
using Gantry.Manager.State;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>The last step of a deploy: stores it as the newest revision of its stack, and begins the release.</summary>
internal sealed class DeployCommitter(
    StackAdmissionChecks checks,
    DataKeyCipher cipher,
    EncryptedRegistryLoginWriter logins,
    IEnumerable<IStackDeployHook> hooks
)
{
    /// <summary>
    /// Applies the deploy to a transaction. Pure: the same context and request give the same changes.
    /// </summary>
    public StackChangeOutcome Apply(ChangeContext context, PreparedStackDeployment request)
    {
        var tx = context.Tx;
        // The versions come first: the pinner looks for a running container with the very same spec.
        var versioned = SecretVersionSelector.SelectVersions(tx.State, request.Stack, request.Secrets);
        var spec = ImageDigestPinner.Pin(tx.State, request with { Stack = versioned });
        if (request.Run is not null)
            return CheckAdmission(tx.State, spec, request)
                ?? FileCommandStarter.Start(context, spec, request, () => StoreDependencies(context, spec, request));

        var before = DeclaredStack.Read(tx.State, spec.Name);
        var kept = new KeptServices(before, spec, request.IsPartial);
        if (kept.FindProblem() is { } problem)
            return new StackChangeOutcome.Rejected(problem);
        spec = kept.Merge();
        request = request with { KeptServices = kept.Names, Notes = [kept.Describe(), .. request.Notes] };
        if (CheckAdmission(tx.State, spec, request) is { } rejected)
            return rejected;
        var outcome = Store(context, spec, request);
        FileRules.StoreGivenUpVolumes(tx, spec);
        var after = DeclaredStack.Read(tx.State, spec.Name);

        // Warn even if the deploy changes nothing, because existing objects differ from the file until a user removes them.
        var warnings = DeployWarnings.Find(before, after, spec, request, context.Now);
        if (request.IsStrict && warnings.SelectMany(group => group.Messages).Distinct().ToList() is [_, ..] problems)
        {
            tx.Reset();
            return new StackChangeOutcome.InvalidCompose(problems);
        }

        return outcome.WithWarnings([
            .. warnings,
            .. DeployWarnings.FindNotes(before, after, spec, request, context.Now),
        ]);
    }

    private StackChangeOutcome Store(ChangeContext context, StackSpec spec, PreparedStackDeployment request)
    {
        var tx = context.Tx;
        var stack = tx.State.FindStack(spec.Name);
        StoreDependencies(context, spec, request);
        var next = StackHostPrivilegeDetector.WithPlain(
            tx.State,
            stack ?? new Stack(spec.Name, 0, 0, context.Now, context.Now, context.Actor.Name),
            spec,
            request.Access
        );

        // Check secrets separately: comparing services misses their labels and the secrets that only the ingress reads.
        var hasNewSecrets = SecretVersionSelector.Put(context, spec.Name, request.Secrets);
        SecretVersionSelector.MarkStored(tx, spec);
        if (
            !hasNewSecrets
            && stack is { Failure: null }
            && UnchangedDeployDetector.IsSame(tx.State, stack, request with { Stack = spec })
        )
        {
            AllowMore(tx, stack, next);
            return HandleUnchangedStack(context, stack);
        }

        var claims = StackResourceClaimCollector.Collect(spec);
        var granted = StackHostPrivilegeDetector.GetGrantedPrivileges(tx.State, spec);
        var revision = new StackRevision(
            spec.Name,
            next.Revision + 1,
            request.Bundle,
            spec.Services,
            spec.Networks,
            spec.Volumes,
            context.Now,
            context.Actor.Name,
            request.Prune
        )
        {
            IsRetentionApproved = request.ApprovesRetention(tx.State),
            KeptServices = request.KeptServices is [] ? null : request.KeptServices,
            IsPartial = request.IsPartial,
        };
        var deployment = context.BeginRelease(
            next with
            {
                Origin = request.Origin,
                Labels = request.Labels ?? next.Labels,
                Claims = claims,
                GrantedAccess = granted,
                IsStopped = false,
                IsDown = false,
                StoppedServices =
                [
                    .. request.KeptServices.Where(name => next.Stops(name) && (request.IsPartial || !next.IsStopped)),
                ],
                IsRemoved = false,
                RemovesVolumes = false,
            },
            revision,
            request.Message
        );
        var replaced = spec
            .Services.ExceptBy(request.KeptServices, next => next.Name)
            .SelectMany(next =>
                tx.State.FindService(spec.Name, next.Name) is { IsRemoved: false } service
                    ? ServiceOverrideFormatter.DescribeDiscarded(service, next)
                    : []
            )
            .ToList();
        if (replaced.Count > 0)
            tx.Put(deployment with { ReplacedOverrides = replaced });
        return new StackChangeOutcome.DeploymentStarted(spec.Name, deployment.Id)
        {
            Suspects = request.Dangers,
            IsStrict = request.IsStrict,
        }.WithWarnings([new("replaced_override", replaced)]);
    }

    private void StoreDependencies(ChangeContext context, StackSpec spec, PreparedStackDeployment request)
    {
        logins.Store(context, spec.Name, request.Logins);
        if (request.UsesIgnoredOverride is { } answer)
            context.Tx.Put(context.Tx.State.GetEnvironment(spec.Name) with { UsesIgnoredOverride = answer });
        FileRules.Store(context, spec.Name, request.FileAnswers);
        foreach (var tree in request.Trees)
        {
            var stored = context.Tx.State.FindTree(tree.Stack, tree.Digest);
            if (stored is null || !stored.Packs.SequenceEqual(tree.Packs) || stored with { Packs = tree.Packs } != tree)
                context.Tx.Put(tree);
        }

        foreach (var hook in hooks)
            hook.Apply(context, spec, request.Access);
    }

    private StackChangeOutcome? CheckAdmission(Snapshot state, StackSpec spec, PreparedStackDeployment request)
    {
        if (request.Condition.Check(spec.Name, state.FindStack(spec.Name)) is { } conflict)
            return new StackChangeOutcome.PreconditionFailed(conflict);
        if (state.FindStack(spec.Name)?.FindRestoreObstacle() is { } obstacle)
            return new StackChangeOutcome.Rejected(obstacle);
        if (
            state.GetEnvironment(spec.Name).Version != request.VariablesVersion
            || spec.Services.Any(service => HasOtherSources(service, request))
        )
            return new StackChangeOutcome.Conflict(
                $"The variables or the images of stack '{spec.Name}' were changed during the deploy. Try again."
            );
        if (request.Origin != StackOrigin.Compose && (spec.Services.Count != 1 || !request.Prune))
            return new StackChangeOutcome.Rejected(
                "A stack whose origin is not 'compose' has exactly one service, and needs prune."
            );
        var found = checks
            .Validate(state, spec, hidesOwners: request.IsScoped)
            .Concat(
                spec.Services.SelectMany(s => RegistryQueries.GetPinnedImages(s.Container))
                    .Distinct()
                    .Select(state.DescribeIfMissing)
                    .OfType<string>()
            )
            .Concat(SecretVersionSelector.Validate(state, spec, request.Secrets))
            .Concat(
                spec.Services.SelectMany(s => SecretTemplateChecks.ValidateService(state, cipher, s, request.Secrets))
                    .Distinct()
            );
        return found.ToList() is { Count: > 0 } problems ? StackChangeOutcome.Rejected.FromProblems(problems) : null;
    }

    private static bool HasOtherSources(ServiceSpec service, PreparedStackDeployment request) =>
        service.Build?.InputHash is { } built
        && request.BuildInputs.GetValueOrDefault(service.Name, built) != built
        && !request.KeptServices.Contains(service.Name);

    // With the same files, an operator or a deployer with a new rule can allow a volume or a network that a node has
    // refused.
    private static void AllowMore(Transaction tx, Stack stack, Stack next)
    {
        if (
            stack.PlainVolumes?.Except(next.PlainVolumes ?? []).Any() is true
            || stack.PlainNetworks?.Except(next.PlainNetworks ?? []).Any() is true
        )
            tx.Put(next);
    }

    // A user who deploys wants to know whether the stack runs: report the last failure, and wait for a deployment in
    // progress.
    private static StackChangeOutcome HandleUnchangedStack(ChangeContext context, Stack stack)
    {
        var newest = context.FindLatestDeployment(stack.Name, service: null);
        if (newest is { State: DeploymentState.Running })
            return context.ReportUnchanged(
                stack.Name,
                service: null,
                $"{stack.Name} is already up to date; its last deployment is still in progress."
            );
        var state = context.Tx.State;
        var conditions = state
            .GetServices(stack.Name)
            .SelectMany(service => ServiceConditions.Derive(state, service))
            .Where(ServiceConditions.IsDegrading)
            .ToList();
        var problem = DescribeProblem(newest, conditions);
        if (problem is null)
            return new StackChangeOutcome.Unchanged(stack.Name)
            {
                Warnings = conditions.ConvertAll(condition =>
                    $"{condition.Subject} is degraded: {condition.Message} {condition.Fix}"
                ),
            };

        // Retry services that were given up: the cause may have been outside the file.
        foreach (var service in context.Tx.State.GetServices(stack.Name).ToList())
            context.Tx.Put(service with { HaltedRevision = null, HaltReason = null, UpdatedAt = context.Now });

        var deployment = context.Begin(DeploymentTrigger.Deploy, stack.Name, null, stack.Revision, stack.Revision);
        context.RecordEvent(
            EventType.StackDeployed,
            $"{context.Actor} deployed revision {stack.Revision} of stack {stack.Name} again.",
            stack.Name
        );
        return new StackChangeOutcome.DeploymentStarted(stack.Name, deployment.Id)
        {
            Warnings = [$"{stack.Name} has not changed since {problem}"],
        };
    }

    private static string? DescribeProblem(Deployment? newest, List<Condition> conditions)
    {
        if (newest is { State: DeploymentState.Failed })
            return $"its last deployment, which failed: {newest.Reason}";
        var degraded = conditions.Find(condition =>
            condition.Type is ConditionType.ServiceDegraded or ConditionType.CrashLoop
            && condition.Reason != ConditionReason.NodeIsolated
        );
        return degraded is null ? null : $"its last deployment, but {degraded.Subject} is degraded: {degraded.Message}";
    }
}
