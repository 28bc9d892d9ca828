using Gantry.Compose;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Images;
using Gantry.Manager.Features.ProjectFiles;
using Gantry.Manager.Features.RegistryLogins;
using Gantry.Manager.Features.Secrets;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.Orchestration.Dangers;
using Gantry.Manager.Orchestration.Planning.Conditions;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>Stores compose files as the newest revision of a stack. Services and tasks are derived from it.</summary>
internal sealed class DeployStackOperation(
    ControlOperationExecutor executor,
    StackAdmissionChecks checks,
    DataKeyCipher cipher,
    ComposeBundleSecretReader secrets,
    EncryptedRegistryLoginWriter logins,
    ImageDigestLookup images,
    RegistryAddresses addresses,
    VolumeCopyInspector volumes,
    ProjectFileStore files,
    IEnumerable<IStackDeployHook> hooks
)
{
    private const int MaxMessageLength = 1_000;

    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        DeployRequest request,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var report = await RunAsync(name, request, condition, call, static (_, deploy) => deploy(), ct);
        return request.Run is null && executor.State.FindByName<GitSource>(name) is { IsPaused: false } source
            ? report with
            {
                Warnings =
                [
                    .. report.Warnings,
                    $"Stack {name} follows {source.Settings.Url}, whose next change of the stack replaces this deploy. To prevent that: gantry source pause {name}",
                ],
            }
            : report;
    }

    /// <param name="wrapper">Lets the caller commit its own changes together with the deploy.</param>
    /// <param name="resolveImages">Replaces the look-up of the images. It runs only if the caller may deploy them.</param>
    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        DeployRequest request,
        StackEtagPrecondition condition,
        RequestContext call,
        DeployWrapper wrapper,
        CancellationToken ct,
        Func<Task<ResolvedImages>>? resolveImages = null
    )
    {
        if (Validate(name, request) is { } problem)
            return CreateRejectionReport(new StackChangeOutcome.Rejected(problem), call.IsDryRun);
        var retained = FindBaseRevision(name, request);
        if (retained is not null)
            request = request with
            {
                Bundle = MergeBundles(request.Bundle, retained.Bundle),
                Prune = request.Prune && retained.Revision.Prune,
            };
        var outcome = UploadedComposeReader.Read(name, request.Bundle);
        if (outcome is ComposeReadOutcome.Invalid invalid)
            return CreateRejectionReport(new StackChangeOutcome.InvalidCompose(invalid.Problems), call.IsDryRun);
        var read = (ComposeReadOutcome.ParsedCompose)outcome;
        read = read with { Stack = FileCommandStarter.Narrow(read.Stack, request) };
        var project = await ResolveMountsAsync(addresses.Normalize(read.Stack) with { Name = name }, request, call, ct);
        if (project.FindRefusal() is { } refusal)
            return CreateRejectionReport(refusal, call.IsDryRun);
        read = read with { Stack = project.Stack };
        await volumes.RefreshHomelessAsync(read.Stack, ct);
        if (
            (
                CheckAccess(call.Caller, read.Stack)
                ?? FileCommandStarter.CheckAccess(executor.State, call.Caller, read.Stack, request)
            ) is
            { } forbidden
        )
            return CreateRejectionReport(forbidden, call.IsDryRun);
        request = UploadedImageSelector.WithoutRenamedImages(retained?.Revision, read.Stack, request);
        var problems = new List<string>();
        var values = await secrets.ReadAsync(
            read.Stack,
            request.Bundle with
            {
                Variables = read.Variables,
            },
            problems,
            ct
        );
        if (problems.Count > 0)
            return CreateRejectionReport(new StackChangeOutcome.InvalidCompose(problems), call.IsDryRun);
        var found = await ResolveImagesAsync(read.Stack, request, resolveImages, ct);
        var prepared = Prepare(read.Stack, request, condition, call.Caller) with
        {
            Images = found,
            Warnings = [new("image_lookup", found.Warnings), .. read.Warnings, .. project.Warnings],
            Notes =
            [
                .. project.Notes,
                .. SingleHostChecks.FindNotes(executor.State, read.Stack, call.IsDryRun),
                .. read.Notices,
            ],
            FileAnswers = project.Declared,
            Dangers = project.Dangers,
            Secrets =
            [
                .. (await WithoutReplacedSecretsAsync(retained, values, ct)).Select(value =>
                    value with
                    {
                        IsForCommand = request.Run is not null,
                    }
                ),
            ],
            Trees = call.IsDryRun ? [] : await files.StoreAsync(project, ct),
        };
        var report = await CommitAsync(
            prepared,
            wrapper,
            request.AllowEmptyVolumes ? call with { AcceptedKinds = [.. call.AcceptedKinds, Danger.EmptyStart] } : call,
            ct
        );
        return await files.CompleteAsync(report, project, ct);
    }

    private StackChangeOutcome.Forbidden? CheckAccess(Caller caller, StackSpec stack)
    {
        var state = executor.State;
        var forbidden = caller.CheckDeploy(state, stack);
        return
            forbidden is not null
            && state.GetRevisions(stack.Name).LastOrDefault() is { } deployed
            && UploadedComposeReader.Read(stack.Name, cipher.OpenBundle(deployed))
                is ComposeReadOutcome.ParsedCompose written
            ? (
                caller with
                {
                    AllowRules =
                    [
                        .. caller.AllowRules,
                        .. AdoptedFolderRules.Find(state, written.Stack, deployed.Services, stack),
                    ],
                }
            ).CheckDeploy(state, stack)
            : forbidden;
    }

    private async Task<ResolvedProjectMounts> ResolveMountsAsync(
        StackSpec stack,
        DeployRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        var existing = await volumes.InspectProjectVolumesAsync(stack.Name, ct);
        var state = executor.State;
        var deployed = MountResolution.ListDeployed(state, stack.Name).Select(use => use.Mount.Tree);
        var trees = await files.ReadAsync(
            stack.Name,
            existing.Values.Select(status => status?.Tree).Concat(deployed),
            ct
        );
        var replaced = (request.ReplaceFiles ?? []).Select(path => new FileAnswer(
            FileAnswer.Replace,
            ProjectPath.Normalize(path)
        ));
        var rules = new FileRules(state, stack, [.. call.FileAnswers, .. replaced]);
        return await new ProjectMountResolver(
            new(state, stack, request, rules, existing, trees),
            volumes.CompareFilesAsync
        ).ResolveAsync(ct);
    }

    // A dry run shows the choice of a volume's copy with its plan, so that a client can ask the user.
    private async ValueTask<StackChangeReport> CommitAsync(
        PreparedStackDeployment prepared,
        DeployWrapper wrapper,
        RequestContext call,
        CancellationToken ct
    )
    {
        var choices = await volumes.FindChoicesAsync(prepared.Stack, ct);
        if (choices.Count > 0 && !call.IsDryRun)
            return CreateRejectionReport(StackChangeOutcome.Rejected.FromProblems(choices), call.IsDryRun);
        var report = await executor.RunAsync(context => wrapper(context, () => Apply(context, prepared)), call, ct);
        return report with { Warnings = [.. choices, .. report.Outcome.Warnings] };
    }

    /// <summary>Deploys the files of a stack again, with the images that their tags stand for now.</summary>
    public async ValueTask<StackChangeReport> RedeployAsync(
        string name,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        if (
            executor.State.FindStack(name) is not { IsRemoved: false } stack
            || executor.State.FindStackRevision(name, stack.Revision) is not { } revision
        )
            return CreateRejectionReport(
                new StackChangeOutcome.NotFound($"Stack '{name}' not found. List stacks with 'gantry stack ls'."),
                call.IsDryRun
            );

        var report = await RunAsync(
            name,
            new DeployRequest(
                FindUpdatedBundle(executor.State, stack) ?? cipher.OpenBundle(revision),
                ResolveImage: ImageTagResolutionMode.Always
            )
            {
                KeepsFiles = true,
                Origin = stack.Origin,
            },
            condition,
            call,
            (context, deploy) =>
            {
                if (RedeployRules.FindRefusal(context.Tx.State, stack) is { } refusal)
                    return refusal;
                var outcome = deploy();
                context.Tx.AdvanceSource(stack);
                return outcome;
            },
            ct
        );

        // Of two deliveries at once, the second may have the newer image.
        if (report.Outcome is StackChangeOutcome.Conflict && RedeployRules.IsReplaced(executor.State, stack))
            return await RedeployAsync(name, condition, call, ct);
        return report is { Outcome: StackChangeOutcome.Unchanged { Reason: null } same, Warnings.Count: 0 }
            ? report with
            {
                Outcome = same with { Reason = $"{name} already runs the newest images." },
            }
            : report;
    }

    /// <summary>
    /// Applies the deploy to a transaction. Pure: the same context and request give the same changes.
    /// </summary>
    internal StackChangeOutcome Apply(ChangeContext context, PreparedStackDeployment request)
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
        (spec, request) = (
            kept.Merge(),
            request with
            {
                KeptServices = kept.Names,
                Notes = [kept.Describe(), .. request.Notes],
            }
        );
        if (CheckAdmission(tx.State, spec, request) is { } rejected)
            return rejected;
        var outcome = Store(context, spec, request);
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
        if (
            !SecretVersionSelector.Put(context, spec.Name, request.Secrets)
            && stack is { Failure: null }
            && UnchangedDeployDetector.IsSame(tx.State, stack, request with { Stack = spec })
        )
        {
            AllowMore(tx, stack, next);
            return HandleUnchangedStack(context, stack);
        }

        var (claims, granted) = (
            StackResourceClaimCollector.Collect(spec),
            StackHostPrivilegeDetector.GetGrantedPrivileges(tx.State, spec)
        );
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
        }.WithWarnings([new("replaced_override", replaced)]);
    }

    private void StoreDependencies(ChangeContext context, StackSpec spec, PreparedStackDeployment request)
    {
        logins.Store(context, spec.Name, request.Logins);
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

    private string? Validate(string name, DeployRequest request) =>
        StackAdmissionChecks.ValidateName(name) ?? ValidateRequest(request) ?? ValidateSelection(name, request);

    private static string? ValidateRequest(DeployRequest request)
    {
        if (request.ResolveImage is ImageTagResolutionMode.Unrecognized)
            return "resolveImage must be 'changed', 'always' or 'never'.";
        if (request.Origin is StackOrigin.Unrecognized)
            return "origin must be 'compose', 'service' or 'task'.";
        if (request.Message?.Length > MaxMessageLength)
            return $"The message has {request.Message.Length} characters; the limit is {MaxMessageLength}.";
        if (LabelValidator.Validate("A stack", request.Labels) is { } problem)
            return problem;

        if (request.Sources?.Contains(null) == true || request.ReplaceFiles?.Contains(null) == true)
            return "sources and replaceFiles must not contain null.";

        // Accept only image IDs. Nodes would pull any other reference from a registry that was not checked.
        return request
            .Bundle.BuiltImages.Concat(request.Bundle.LocalImages)
            .Where(i => !ImageReferenceParser.IsId(i.Value ?? ""))
            .Select(i =>
                $"The image of service '{i.Key}' in builtImages or localImages must be an image ID (sha256:…)."
            )
            .FirstOrDefault();
    }

    private string? ValidateSelection(string name, DeployRequest request) =>
        request switch
        {
            { KeepsFiles: true } when executor.State.GetRevisions(name).LastOrDefault() is { IsPartial: true } =>
                $"The last deploy of stack '{name}' covered only some services, so its stored files do not describe the others. Deploy from the project's folder; --resolve-image always gets the newest images.",
            { KeepsFiles: true, Bundle.Selection: not null } => "keepsFiles cannot be used with a selection.",
            { Run: not null, Bundle.Selection: not { Names: [_], Except: null } } =>
                "run needs a selection of exactly one service.",
            { Bundle.Selection: { Names: null or [] } } => "A selection needs the name of a service.",
            _ => null,
        };

    private StackChangeOutcome? CheckAdmission(Snapshot state, StackSpec spec, PreparedStackDeployment request)
    {
        if (request.Condition.Check(spec.Name, state.FindStack(spec.Name)) is { } conflict)
            return new StackChangeOutcome.PreconditionFailed(conflict);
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
        var problem =
            newest is { State: DeploymentState.Failed } ? $"its last deployment, which failed: {newest.Reason}"
            : conditions.Find(condition =>
                condition
                    is {
                        Type: ConditionType.ServiceDegraded or ConditionType.CrashLoop,
                        Reason: not ConditionReason.NodeIsolated
                    }
            )
                is { } degraded
                ? $"its last deployment, but {degraded.Subject} is degraded: {degraded.Message}"
            : null;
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

    // A request that is rejected before its transaction has no plan.
    private StackChangeReport CreateRejectionReport(StackChangeOutcome outcome, bool dryRun) =>
        new(outcome, dryRun, executor.Revision);

    // Dry runs ask the registries too, to show what a deploy would really do.
    private async Task<ResolvedImages> ResolveImagesAsync(
        StackSpec stack,
        DeployRequest request,
        Func<Task<ResolvedImages>>? resolveImages,
        CancellationToken ct
    ) =>
        resolveImages is not null ? await resolveImages()
        : stack
            .Services.Where(s => ImageDigestPinner.NeedsLookup(s, request.ResolveImage, request.Bundle.BuiltImages))
            .Select(s => s.Container.Image)
            .ToList()
            is { Count: > 0 } requested
            ? await images.FindAsync(requested, stack.Name, request.Bundle.RegistryLogins, ct)
        : ResolvedImages.None;

    private PreparedStackDeployment Prepare(
        StackSpec stack,
        DeployRequest request,
        StackEtagPrecondition condition,
        Caller caller
    )
    {
        var message = string.IsNullOrWhiteSpace(request.Message) ? null : request.Message.Trim();
        return new PreparedStackDeployment(
            stack,
            cipher.SealBundle(request.Bundle),
            logins.Encrypt(addresses.WithoutOwnLogins(request.Bundle.RegistryLogins)),
            request.Prune,
            condition,
            message
        )
        {
            ResolveImage = request.ResolveImage,
            Origin = request.Origin,
            Labels = request.Labels,
            IsStrict = request.Strict,
            IsPartial = request.Bundle.Selection is not null,
            Run = request.Run,
            Access = caller.Access,
            IsScoped = caller.Stack is not null,
            BuiltImages = request.Bundle.BuiltImages,
            LocalImages = request.Bundle.LocalImages,
        };
    }

    /// <summary>
    /// Omits secret values carried over from the last deploy if a newer version has been stored since.
    /// </summary>
    private async Task<IReadOnlyList<EncryptedSecretValue>> WithoutReplacedSecretsAsync(
        BaseRevision? baseRevision,
        IReadOnlyList<EncryptedSecretValue> values,
        CancellationToken ct
    )
    {
        if (baseRevision is null)
            return values;
        var (deployed, bundle) = baseRevision;
        var retained = UploadedComposeReader.Read(deployed.Stack, bundle) is ComposeReadOutcome.ParsedCompose read
            ? await secrets.ReadAsync(read.Stack, bundle with { Variables = read.Variables }, [], ct)
            : [];
        return
        [
            .. values.Where(v =>
                executor.State.FindSecret(v.Kind, v.Name) is not { } newest
                || (!newest.OverridesFiles && newest.CreatedAt <= deployed.CreatedAt)
                || !retained.Any(k => (k.Kind, k.Name, k.Fingerprint) == (v.Kind, v.Name, v.Fingerprint))
            ),
        ];
    }

    /// <returns>The revision whose files complete those of the request; null if it keeps none.</returns>
    private BaseRevision? FindBaseRevision(string name, DeployRequest request) =>
        request.KeepsFiles
        && executor.State.FindStack(name) is { } stack
        && executor.State.FindStackRevision(name, stack.Revision) is { } revision
            ? new BaseRevision(revision, cipher.OpenBundle(revision))
            : null;

    // A generated stack has no file to return to, so its updates and rollbacks last.
    private static Bundle? FindUpdatedBundle(Snapshot state, Stack stack) =>
        stack.Origin.IsGenerated
        && stack.AppliedRevision == stack.Revision
        && state.GetServices(stack.Name).Any(service => service is not { Overrides.IsEmpty: true, Rollback: null })
            ? SingleServiceFile
                .Parse(ComposeFileWriter.Write(DeployedStackReader.Read(state, stack.Name), ComposeOutputFormat.Json))
                .ToBundle()
            : null;

    private static Bundle MergeBundles(Bundle specified, Bundle deployed) =>
        deployed with
        {
            ComposeFiles = specified.ComposeFiles,
            Files = [.. specified.Files, .. deployed.Files.ExceptBy(specified.Files.Select(f => f.Path), f => f.Path)],
            EnvFile = specified.EnvFile ?? deployed.EnvFile,
            RegistryLogins = specified.RegistryLogins,
        };

    /// <summary>Returns the deployed files of a stack, for editing.</summary>
    public StackFiles GetFiles(StackRevision revision)
    {
        var bundle = cipher.OpenBundle(revision);
        var named = UploadedComposeReader.Read(revision.Stack, bundle) is ComposeReadOutcome.ParsedCompose read
            ? read.NamedFiles
            : [];
        return new StackFiles(
            revision.Number,
            bundle.ComposeFiles,
            [.. bundle.Files.Where(f => !f.IsBase64 && named.Contains(f.Path))]
        );
    }

    /// <summary>The deployed revision of a stack, with its decrypted files.</summary>
    private sealed record BaseRevision(StackRevision Revision, Bundle Bundle);
}

/// <summary>Runs in the transaction of a deploy, which it applies by calling <paramref name="deploy"/>. It must be pure.</summary>
internal delegate StackChangeOutcome DeployWrapper(ChangeContext context, Func<StackChangeOutcome> deploy);

/// <summary>The result of reading the compose files of a deploy. A closed set: the constructor is private.</summary>
internal abstract record ComposeReadOutcome
{
    private ComposeReadOutcome() { }

    /// <param name="Notices">Reported like warnings, but never a reason to refuse.</param>
    /// <param name="Variables">The variables of the bundle and of its env file.</param>
    /// <param name="NamedFiles">The paths of files that the compose files name, other than for secrets.</param>
    public sealed record ParsedCompose(
        StackSpec Stack,
        IReadOnlyList<WarningGroup> Warnings,
        IReadOnlyList<WarningGroup> Notices,
        IReadOnlyDictionary<string, string> Variables,
        IReadOnlyCollection<string> NamedFiles
    ) : ComposeReadOutcome;

    /// <param name="Problems">The formatted problems, with file, line and column.</param>
    public sealed record Invalid(IReadOnlyList<string> Problems) : ComposeReadOutcome;
}
