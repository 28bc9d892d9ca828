using Gantry.Compose.Projects;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>The first step of a deploy: checks the request, and parses its compose files. It asks no other machine.</summary>
internal sealed class DeployReader(StateStore store, DataKeyCipher cipher, RegistryAddresses addresses)
{
    private const int MaxMessageLength = 1_000;

    public DeployStepResult<ParsedDeploy> Read(string name, DeployInput input)
    {
        var (state, (request, cause)) = (store.Current, input);
        var deployed = FindBase(state, name, input);
        var problem = StackAdmissionChecks.ValidateName(name)
            ?? ValidateRequest(request)
            ?? ValidateSelection(deployed, request);
        if (problem is not null)
            return new StackChangeOutcome.Rejected(problem);

        var last = deployed is null ? OpenLastBundle(state, name) : cipher.OpenBundle(deployed);
        if (deployed is not null)
            request = request with
            {
                Bundle = MergeBundles(request.Bundle, last!),
                Prune = request.Prune && deployed.Prune,
            };
        request = request with { Bundle = WithStoredVariables(state, name, request.Bundle, cause) };

        var outcome = UploadedComposeReader.Read(name, request.Bundle);
        if (outcome is ComposeReadOutcome.Invalid invalid)
            return new StackChangeOutcome.InvalidCompose(invalid.Problems) { MissingFiles = invalid.MissingFiles };
        var compose = (ComposeReadOutcome.ParsedCompose)outcome;
        compose = compose with
        {
            Stack = Normalize(state, name, FileCommandStarter.Narrow(compose.Stack, request), request.Bundle),
        };
        if (FindPreviewProblems(state, compose.Stack, compose) is [_, ..] problems)
            return StackChangeOutcome.Rejected.FromProblems(problems);

        var parsed = new ParsedDeploy(
            deployed is null
                ? request
                : UploadedImageSelector.WithoutOutdatedImages(state, compose.Stack, request, deployed),
            compose,
            deployed,
            state.GetEnvironment(name).Version
        )
        {
            Cause = cause,
            HasNewFiles = HasNewFiles(request, cause, last),
            BaseCompose = deployed is null
                ? null
                : UploadedComposeReader.Read(name, last!) as ComposeReadOutcome.ParsedCompose,
        };
        return Complete(state, CompareWithLastFiles(state, parsed, last), last);
    }

    /// <returns>The revision whose files complete the request; null if it has all.</returns>
    private static StackRevision? FindBase(Snapshot state, string name, DeployInput input)
    {
        if (input.Cause is DeployCause.Amendment amendment)
            return amendment.Base;

        // The editor corrects the newest files, also if they have failed.
        return input.Request.KeepsFiles ? state.FindNewestRevision(name) : null;
    }

    private StackSpec Normalize(Snapshot state, string name, StackSpec stack, Bundle bundle) =>
        ConfineIfPreview(state, addresses.Normalize(stack) with { Name = name }, bundle);

    private static bool HasNewFiles(DeployRequest request, DeployCause cause, Bundle? last) =>
        last is not null
        && (request.KeepsFiles || cause is DeployCause.Commit)
        && JsonWithoutDefaults.Write(request.Bundle with { RegistryLogins = [] }) != JsonWithoutDefaults.Write(last);

    private DeployStepResult<ParsedDeploy> Complete(Snapshot state, ParsedDeploy parsed, Bundle? last)
    {
        var result = parsed.Cause is DeployCause.Import ? parsed : ApplyDefaults(state, parsed);

        // A generated file describes the service as it runs, so it can replace it.
        if (result.IsRefused || parsed.Cause is not DeployCause.Amendment cause || parsed.Request.Origin.IsGenerated)
            return result;
        var after = result.Value.Compose.Stack;
        var before = parsed.BaseCompose is { } read
            ? new EndpointDefaults(state, Normalize(state, after.Name, read.Stack, last!)).Apply()
            : after with
            {
                Services = [],
            };
        return result.Value with { Amendment = new StackAmendment(cause, before, after) };
    }

    private static StackSpec ConfineIfPreview(Snapshot state, StackSpec stack, Bundle bundle) =>
        state.IsPreview(stack.Name)
            ? PreviewRules.Confine(stack, bundle.StoredVariables?.GetValueOrDefault(StackPreview.PasswordVariable))
            : stack;

    private static DeployStepResult<ParsedDeploy> ApplyDefaults(Snapshot state, ParsedDeploy parsed)
    {
        var defaults = new EndpointDefaults(state, parsed.Compose.Stack);
        if (defaults.FindProblems().ToList() is [_, ..] problems)
            return StackChangeOutcome.Rejected.FromProblems(problems);
        return parsed with
        {
            Compose = parsed.Compose with { Stack = defaults.Apply() },
            NewPorts = [.. defaults.ListNewPorts().Distinct()],
            Notes = [new("loopback_port", [.. defaults.ListNotes()]), .. parsed.Notes],
        };
    }

    /// <summary>Adds the variables and the changes from the web UI that a deploy would lose.</summary>
    private static ParsedDeploy CompareWithLastFiles(Snapshot state, ParsedDeploy parsed, Bundle? last)
    {
        var (request, stack) = (parsed.Request, parsed.Compose.Stack);
        var (edits, warning) = FileEditRules.Apply(state, stack, last, request);
        var followsCommit =
            parsed.Cause is DeployCause.Commit
            && state.FindByName<GitSource>(stack.Name)?.Revision
                == state.FindNewestRevision(stack.Name)?.GetFilesRevision();
        var loss =
            request.KeepsFiles || last is null || followsCommit
                ? null
                : LocalVariableRules.FindLoss(stack.Name, last, request.Bundle)
                    ?? LocalVariableRules.FindBlank(stack.Name, last, parsed.Compose.BlankVariables);
        return parsed with
        {
            Request = request with { Bundle = request.Bundle with { Edits = edits } },
            Dangers = loss is null ? [] : [loss],
            Notes = warning is null ? [] : [warning],
            EndsEdits = last?.Edits is not null && edits is null,
        };
    }

    /// <returns>The files of the newest revision; null if the stack is new or was removed.</returns>
    private Bundle? OpenLastBundle(Snapshot state, string stack) =>
        state.FindStack(stack) is { IsRemoved: false } && state.FindNewestRevision(stack) is { } newest
            ? cipher.OpenBundle(newest)
            : null;

    private Bundle WithStoredVariables(Snapshot state, string stack, Bundle bundle, DeployCause cause)
    {
        var own = cause switch
        {
            DeployCause.VariableChange(_, var change) => VariableChanges.Apply(change, bundle.StoredVariables),
            DeployCause.Amendment => bundle.StoredVariables,
            DeployCause.Commit commit => cipher.OpenAppliedVariables(state, stack, tried: commit.Variables),
            _ => cipher.OpenAppliedVariables(state, stack),
        };

        // A value that the last deploy took from its shell must not hide the one that is set now.
        if (cause is DeployCause.VariableChange { Change.Set: { } set })
            bundle = bundle with { OverridingVariables = bundle.OverridingVariables?.Except(set.Keys).ToList() };
        var variables = cipher.AddPreviewVariables(state, state.FindStack(stack)?.Preview, own);
        return bundle with { StoredVariables = variables.Count == 0 ? null : variables };
    }

    // A deploy would end a removal, and bring the preview back without its source.
    private List<string> FindPreviewProblems(
        Snapshot state,
        StackSpec stack,
        ComposeReadOutcome.ParsedCompose compose
    ) =>
        state.FindStack(stack.Name) switch
        {
            { Preview: not null, IsRemoved: true } =>
            [
                $"The preview {stack.Name} is being removed. Push to its branch to get a new one.",
            ],
            { Preview: { } preview } =>
            [
                .. PreviewRules.FindProblems(preview, stack),
                .. PreviewRules.FindMissingVariables(
                    preview,
                    cipher.OpenVariables(state, preview.Parent).Keys,
                    compose.BlankVariables.Except(compose.Variables.Keys)
                ),
            ],
            _ => [],
        };

    /// <summary>Returns the variables that the previews of a stack share.</summary>
    public DeployInputs GetPreviewInputs(string stack) =>
        new(cipher.OpenVariables(store.Current, StackPreview.GetEnvironmentName(stack)), [], [], null);

    public DeployInputs GetInputs(string stack)
    {
        var state = store.Current;
        var revision = state.FindNewestRevision(stack);
        List<DeployedBuild> builds = [];
        foreach (
            var service in state
                .GetServices(stack)
                .Select(service => service.Name)
                .Union(revision?.Services.Select(spec => spec.Name) ?? [])
        )
        {
            if (
                InheritedImageFinder.FindOwnSpec(state, stack, service, StackOrigin.Compose) is
                { Build: { } build, Container.BuiltImage: { } id } spec
            )
                // No sources have an empty hash, so a lost image is built again.
                builds.Add(new DeployedBuild(service, spec.Container.Image, state.IsLost(id) ? "" : build.InputHash));
        }

        var bundle = revision is null ? null : cipher.OpenBundle(revision);
        var hasOverride =
            bundle is not null && bundle.ComposeFiles.Any(file => DefaultComposeFileNames.IsOverride(file.Path));
        return new DeployInputs(
            cipher.OpenAppliedVariables(state, stack),
            builds,
            [
                .. state
                    .Nodes.Where(node => !node.HasNoWorker)
                    .Select(node => node.Facts.Architecture)
                    .Where(name => name != "")
                    .Distinct(),
            ],
            state.GetEnvironment(stack).UsesIgnoredOverride ?? (hasOverride ? true : null)
        )
        {
            FileVariables = bundle is null
                ? []
                : [.. LocalVariableRules.ListSupplied(bundle).Order(StringComparer.Ordinal)],
            NotApplied = cipher.OpenUnappliedVariables(state, stack),
        };
    }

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
        return ValidateImages(request);
    }

    private static string? ValidateImages(DeployRequest request)
    {
        if (request.BuildInputs?.Values.Any(hash => hash is not { Length: > 0 and <= 64 }) is true)
            return "Each value of buildInputs must be a hash of at most 64 characters.";

        // Accept only image IDs. Nodes would pull any other reference from a registry that was not checked.
        return request
            .Bundle.BuiltImages.Concat(request.Bundle.LocalImages)
            .Where(i => !ImageReferenceParser.IsId(i.Value ?? ""))
            .Select(i =>
                $"The image of service '{i.Key}' in builtImages or localImages must be an image ID (sha256:…)."
            )
            .FirstOrDefault();
    }

    private static string? ValidateSelection(StackRevision? deployed, DeployRequest request) =>
        request switch
        {
            _ when deployed is { IsPartial: true } =>
                $"The last deploy of stack '{deployed.Stack}' covered only some services, so its stored files do not describe the others. Deploy from the project's folder; --resolve-image always gets the newest images.",
            { ImagesFrom: not null, Run: not null } => "imagesFrom cannot be used with run.",
            { KeepsFiles: true, Bundle.Selection: not null } => "keepsFiles cannot be used with a selection.",
            { Run: not null, Bundle.Selection: not { Names: [_], Except: null } } =>
                "run needs a selection of exactly one service.",
            { Bundle.Selection: { Names: null or [] } } => "A selection needs the name of a service.",
            _ => null,
        };

    private static Bundle MergeBundles(Bundle specified, Bundle deployed) =>
        deployed with
        {
            ComposeFiles = specified.ComposeFiles,
            Files = [.. specified.Files, .. deployed.Files.ExceptBy(specified.Files.Select(f => f.Path), f => f.Path)],
            EnvFile = specified.EnvFile ?? deployed.EnvFile,
            RegistryLogins = specified.RegistryLogins,
        };
}
