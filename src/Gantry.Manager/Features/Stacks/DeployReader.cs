using Gantry.Compose.Projects;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Images;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>The first step of a deploy: checks the request, and parses its compose files. It asks no other machine.</summary>
internal sealed class DeployReader(StateStore store, DataKeyCipher cipher, RegistryAddresses addresses)
{
    private const int MaxMessageLength = 1_000;

    public DeployStepResult<ParsedDeploy> Read(string name, DeployRequest request, DeployExtension extension)
    {
        var state = store.Current;
        var problem = StackAdmissionChecks.ValidateName(name)
            ?? ValidateRequest(request)
            ?? ValidateSelection(state, name, request);
        if (problem is not null)
            return new StackChangeOutcome.Rejected(problem);

        var last = OpenLastBundle(state, name);
        var deployed = request.KeepsFiles ? state.FindNewestRevision(name) : null;
        if (deployed is not null)
            request = request with
            {
                Bundle = MergeBundles(request.Bundle, last ?? cipher.OpenBundle(deployed)),
                Prune = request.Prune && deployed.Prune,
            };

        request = request with { Bundle = WithStoredVariables(state, name, request.Bundle, extension.ChangeBundle) };
        var outcome = UploadedComposeReader.Read(name, request.Bundle);
        if (outcome is ComposeReadOutcome.Invalid invalid)
            return new StackChangeOutcome.InvalidCompose(invalid.Problems);

        var compose = (ComposeReadOutcome.ParsedCompose)outcome;
        var stack = addresses.Normalize(FileCommandStarter.Narrow(compose.Stack, request)) with { Name = name };
        if (FindPreviewProblems(state, stack, compose) is [_, ..] problems)
            return StackChangeOutcome.Rejected.FromProblems(problems);

        var parsed = new ParsedDeploy(
            deployed is null ? request : UploadedImageSelector.WithoutOutdatedImages(state, stack, request),
            compose with
            {
                Stack = ConfineIfPreview(state, stack, request.Bundle),
            },
            deployed,
            state.GetEnvironment(name).Version
        );
        parsed = CompareWithLastFiles(state, parsed, last, extension.IsCommit);
        return extension.IsImport ? parsed : ApplyDefaults(state, parsed);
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
    private static ParsedDeploy CompareWithLastFiles(Snapshot state, ParsedDeploy parsed, Bundle? last, bool isCommit)
    {
        var (request, stack) = (parsed.Request, parsed.Compose.Stack);
        var (edits, warning) = FileEditRules.Apply(state, stack, last, request);
        var followsCommit =
            isCommit && state.FindByName<GitSource>(stack.Name)?.Revision == state.FindStack(stack.Name)?.Revision;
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

    private Bundle WithStoredVariables(Snapshot state, string stack, Bundle bundle, Func<Bundle, Bundle>? changeBundle)
    {
        bundle = bundle with { StoredVariables = cipher.OpenVariables(state, stack) };
        bundle = changeBundle?.Invoke(bundle) ?? bundle;
        var variables = cipher.AddPreviewVariables(state, state.FindStack(stack)?.Preview, bundle.StoredVariables);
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
            cipher.OpenVariables(state, stack),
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

    private static string? ValidateSelection(Snapshot state, string name, DeployRequest request) =>
        request switch
        {
            { KeepsFiles: true } when state.GetRevisions(name).LastOrDefault() is { IsPartial: true } =>
                $"The last deploy of stack '{name}' covered only some services, so its stored files do not describe the others. Deploy from the project's folder; --resolve-image always gets the newest images.",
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
