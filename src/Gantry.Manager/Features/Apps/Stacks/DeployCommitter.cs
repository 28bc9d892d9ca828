using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>The last step of a deploy: stores it as the newest revision of its stack, and begins the release.</summary>
internal sealed class DeployCommitter(
    StackAdmissionChecks checks,
    DataKeyCipher cipher,
    EncryptedRegistryLoginWriter logins,
    IEnumerable<IStackDeployHook> hooks
)
{
    /// <summary>Whether another revision runs than the one that a change was made from, or that has other files now.</summary>
    public static bool IsReplaced(Snapshot state, StackRevision read) =>
        state.FindRunningRevision(read.Stack) is not { } running
        || running.Number != read.Number
        || !running.Bundle.SequenceEqual(read.Bundle);

    /// <summary>
    /// Applies the deploy to a transaction. Pure: the same context and request give the same changes.
    /// </summary>
    public StackChangeOutcome Commit(ChangeContext context, ResolvedDeploy deploy)
    {
        var (state, request, name) = (context.Tx.State, deploy.Prepared, deploy.Prepared.Stack.Name);
        if (request.Cause is DeployCause.Amendment amendment && IsReplaced(state, amendment.Base))
            return new StackChangeOutcome.Conflict($"Stack '{name}' was deployed meanwhile. Try again.");
        switch (request.Cause)
        {
            case DeployCause.Redeploy when state.FindStack(name)!.IsStopped:
                return new StackChangeOutcome.Rejected($"Stack '{name}' is stopped, so it cannot be redeployed.")
                {
                    NextStep = NextSteps.StartStack(name),
                };
            case DeployCause.VariableChange change:
                return ChangeVariables(context, deploy, change);
            default:
                return Apply(context, request);
        }
    }

    private StackChangeOutcome ChangeVariables(
        ChangeContext context,
        ResolvedDeploy deploy,
        DeployCause.VariableChange cause
    )
    {
        var (state, name) = (context.Tx.State, cause.Base.Stack);
        var outcome = Apply(context, deploy.Prepared);
        if (outcome.IsRefusal)
            return outcome;

        var builds = string.Join(", ", deploy.Prepared.Amendment!.ListOutdatedBuilds(DeclaredStack.Read(state, name)));
        var isStopped = state.FindStack(name)!.IsStopped;
        var isBuiltHere = builds != "" && !isStopped && VariableChanges.FindBuilder(state, cause.Base) is not null;
        if (isBuiltHere && deploy.Call.IsDryRun)
            outcome = outcome.WithWarnings([
                new(
                    WarningGroup.Status,
                    [$"The cluster builds {builds} first, and then releases its last commit with the new values."]
                ),
            ]);
        else if (isStopped || builds != "")
        {
            // The deploy was only tried, because the caller must be allowed to make it.
            context.Tx.Reset();
            VariableChanges.Store(context, cipher, name, cause.Change);
            return isBuiltHere
                ? VariableChanges.RequestBuild(context, cause, deploy.Call.AcceptedDangers)
                : ReportStored(name, isStopped, builds);
        }

        VariableChanges.Store(context, cipher, name, cause.Change);
        return outcome;
    }

    private static StackChangeOutcome.Unchanged ReportStored(string name, bool isStopped, string builds) =>
        isStopped
            ? new(name, $"Stack {name} is stopped. Its next deploy will use the variables, but 'start' will not.")
            : new(name, $"Nothing is deployed, because the image of {builds} must be built with the new values.")
            {
                Advice = $"Run 'gantry up' in the project's folder, or 'gantry source sync {name}' for a repository.",
            };

    /// <summary>The part of <see cref="Commit"/> that all causes share.</summary>
    public StackChangeOutcome Apply(ChangeContext context, PreparedStackDeployment request)
    {
        var tx = context.Tx;

        // The versions come first: the pinner looks for a running container with the very same spec.
        var versioned = SecretVersionSelector.SelectVersions(
            tx.State,
            request.Stack,
            request.Secrets,
            isAmendment: request.Amendment is not null
        );
        var spec = ImageDigestPinner.Pin(tx.State, request with { Stack = versioned });
        if (request.Run is not null)
            return CheckAdmission(tx.State, spec, request)
                ?? FileCommandStarter.Start(context, spec, request, () => StoreDependencies(context, spec, request));

        var before = DeclaredStack.Read(tx.State, spec.Name);
        var whole = AddRunningServices(before, request with { Stack = spec });
        if (whole.IsRefused)
            return whole.Refusal;
        (request, spec) = (whole.Value, whole.Value.Stack);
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

    private static DeployStepResult<PreparedStackDeployment> AddRunningServices(
        DeclaredStack before,
        PreparedStackDeployment request
    )
    {
        if (request.Amendment is not { } amendment)
        {
            var kept = new KeptServices(before, request.Stack, request.IsPartial);
            if (kept.FindProblem() is { } problem)
                return new StackChangeOutcome.Rejected(problem);
            return request with
            {
                Stack = kept.Merge(),
                KeptServices = kept.Names,
                Notes = [kept.Describe(), .. request.Notes],
            };
        }

        // A running service may have privileges that the files, which were checked, do not give it.
        var spec = amendment.Apply(before, request.Stack);
        var known = request
            .Stack.Services.Concat(before.Services.Select(service => service.FileSpec))
            .Select(CanonicalJson.ComputeHash);
        if (
            spec.Services.ExceptBy(known, CanonicalJson.ComputeHash).ToList() is [_, ..] mixed
            && request.Caller.CheckDeploy(before.State, spec with { Services = mixed }) is { } forbidden
        )
            return forbidden;
        return request with { Stack = spec, KeptServices = amendment.ListKept(spec) };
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
        if (!hasNewSecrets && stack is { Failure: null } && UnchangedDeployDetector.IsSame(tx.State, stack, request))
        {
            AllowMore(tx, stack, next);
            if (request.HasNewFiles)
                tx.Put(tx.State.FindRunningRevision(stack.Name)! with { Bundle = request.Bundle });
            return UnchangedDeployReporter.Report(context, stack, request.Cause);
        }

        var revision = CreateRevision(context, next.Revision + 1, request);
        var deployment = context.BeginRelease(WithRequest(tx.State, next, request), revision, request.Message);
        var replaced = revision.IsAmendment ? [] : ListReplacedOverrides(tx.State, request);
        if (replaced.Count > 0)
            tx.Put(deployment with { ReplacedOverrides = replaced });
        return new StackChangeOutcome.DeploymentStarted(spec.Name, deployment.Id)
        {
            Suspects = request.Dangers,
            IsStrict = request.IsStrict,
        }.WithWarnings([new("replaced_override", replaced)]);
    }

    private static StackRevision CreateRevision(ChangeContext context, int number, PreparedStackDeployment request)
    {
        var (state, spec) = (context.Tx.State, request.Stack);
        var revision = new StackRevision(
            spec.Name,
            number,
            request.Bundle,
            spec.Services,
            spec.Networks,
            spec.Volumes,
            context.Now,
            context.Actor.Name,
            request.Prune
        )
        {
            IsRetentionApproved = request.ApprovesRetention(state),
            KeptServices = request.KeptServices is [] ? null : request.KeptServices,
            IsPartial = request.IsPartial,
            FilesOf = (request.Cause as DeployCause.Commit)?.RunsIn,
            ChangedVariables = request.Cause switch
            {
                DeployCause.VariableChange(_, var change) => VariableChanges.ListNames(change),
                DeployCause.Commit { Variables: [_, ..] names } => names,
                _ => null,
            },
        };
        return request.Amendment is { } amendment
            ? StackAmendment.Mark(revision, amendment.Cause.Base, DeclaredStack.Read(state, spec.Name))
            : revision;
    }

    private static Stack WithRequest(Snapshot state, Stack stack, PreparedStackDeployment request)
    {
        var spec = request.Stack;
        var next = stack with
        {
            Origin = request.Origin,
            Labels = request.Labels ?? stack.Labels,
            Claims = StackResourceClaimCollector.Collect(spec),
            GrantedAccess = StackHostPrivilegeDetector.GetGrantedPrivileges(state, spec),
        };

        // Unlike new files, an amendment starts nothing that a user has stopped.
        if (request.Amendment is not null)
            return stack.IsDown
                ? next with
                {
                    Claims = StackResourceClaimCollector.CollectWithoutEndpoints(spec),
                }
                : next;
        return next with
        {
            IsStopped = false,
            IsDown = false,
            StoppedServices =
            [
                .. request.KeptServices.Where(name => stack.Stops(name) && (request.IsPartial || !stack.IsStopped)),
            ],
            IsRemoved = false,
            RemovesVolumes = false,
        };
    }

    private static List<string> ListReplacedOverrides(Snapshot state, PreparedStackDeployment request) =>
        [
            .. from next in request.Stack.Services.ExceptBy(request.KeptServices, next => next.Name)
            let service = state.FindService(request.Stack.Name, next.Name)
            where service is { IsRemoved: false }
            from replaced in ServiceOverrideFormatter.DescribeDiscarded(service, next)
            select replaced,
        ];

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
        if (found.ToList() is not [_, ..] problems)
            return null;
        return StackChangeOutcome.Rejected.FromProblems(problems) with
        {
            MissingSecrets = SecretVersionSelector.ListMissingSecrets(state, spec),
        };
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
}
