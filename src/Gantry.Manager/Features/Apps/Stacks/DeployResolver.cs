using System.Collections.ObjectModel;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// The second step of a deploy: resolves what the files refer to. It asks the nodes about volumes and the registries about
/// images, and decrypts secrets. Nothing is fetched for a stack that the caller may not deploy.
/// </summary>
internal sealed class DeployResolver(
    StateStore store,
    DataKeyCipher cipher,
    ComposeBundleSecretReader secrets,
    EncryptedRegistryLoginWriter logins,
    ImageDigestLookup images,
    RegistryAddresses addresses,
    VolumeCopyInspector volumes,
    ProjectFileStore files
)
{
    public async Task<DeployStepResult<ResolvedDeploy>> ResolveAsync(
        ParsedDeploy deploy,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var (request, compose, _, _) = deploy;
        var project = await ResolveMountsAsync(compose.Stack, request, call, ct);
        if (project.FindRefusal() is { } refusal)
            return refusal;

        var stack = project.Stack;
        await volumes.RefreshHomelessAsync(stack, ct);
        var forbidden = CheckAccess(call.Caller, stack)
            ?? FileCommandStarter.CheckAccess(store.Current, call.Caller, stack, request);
        if (forbidden is not null)
            return forbidden;

        List<string> problems = [];
        var bundle = request.Bundle with { Variables = compose.Variables };
        var values = await secrets.ReadAsync(stack, bundle, problems, ct);
        if (problems.Count > 0)
            return new StackChangeOutcome.InvalidCompose(problems)
            {
                MissingFiles = ComposeBundleSecretReader.ListMissingFiles(stack, bundle),
            };
        values = await WithoutReplacedSecretsAsync(deploy, values, ct);

        // Dry runs ask the registries too, to show what a deploy would really do.
        var resolver = new DeployImageResolver(store.Current, stack, request);
        var found = await LookUpImagesAsync(deploy, resolver.ListLookups(), ct);
        if (resolver.FindProblems(found) is [_, ..] unanswered)
            return StackChangeOutcome.Rejected.FromProblems(unanswered);
        request = request with { Bundle = resolver.AddImagesOfNodes(call.Caller.Access) };
        var prepared = Prepare(stack, request, condition, call.Caller) with
        {
            VariablesVersion = deploy.VariablesVersion,
            EndsEdits = deploy.EndsEdits,
            Cause = deploy.Cause,
            Amendment = deploy.Amendment,
            Promotion = deploy.Promotion,
            HasNewFiles = deploy.HasNewFiles,
            Images = found,
            Warnings = [new("image_lookup", found.Warnings), .. compose.Warnings, .. project.Warnings],
            Notes =
            [
                .. deploy.Notes,
                .. project.Notes,
                new(
                    "local_image",
                    [
                        .. resolver.ListNotes(),
                        .. resolver.ListOlderImages(),
                        .. resolver.ListWithheldImages(call.Caller.Access),
                    ]
                ),
                .. SingleHostChecks.FindNotes(store.Current, stack, call.IsDryRun),
                .. compose.Notices,
            ],
            FileAnswers = project.Declared,
            Dangers = [.. deploy.Dangers, .. project.Dangers],
            Secrets = [.. values.Select(value => value with { IsForCommand = request.Run is not null })],
            Trees = call.IsDryRun ? [] : await files.StoreAsync(project, ct),
        };
        if (request.AllowEmptyVolumes)
            call = call with { AcceptedKinds = [.. call.AcceptedKinds, Danger.EmptyStart] };
        return new ResolvedDeploy(prepared, project, call);
    }

    /// <exception cref="ImageMissingException">The commit must wait for an image.</exception>
    private async Task<ImageLookupResults> LookUpImagesAsync(
        ParsedDeploy deploy,
        IEnumerable<string> names,
        CancellationToken ct
    )
    {
        var commit = deploy.Cause as DeployCause.Commit;
        var found = commit?.Images
            ?? await images.FindAsync(
                names.Concat(commit?.AwaitedImages ?? []),
                deploy.Compose.Stack.Name,
                deploy.Request.Bundle.RegistryLogins,
                ct
            );
        if (commit?.AwaitedImages is not null && found.Problems.Count > 0)
            throw new ImageMissingException([.. found.Problems.Keys], found.Problems.Values.First());
        return found;
    }

    private StackChangeOutcome.Forbidden? CheckAccess(Caller caller, StackSpec stack)
    {
        var state = store.Current;
        var forbidden = caller.CheckDeploy(state, stack);
        if (forbidden is null || state.GetRevisions(stack.Name).LastOrDefault() is not { } deployed)
            return forbidden;
        if (
            UploadedComposeReader.Read(stack.Name, cipher.OpenBundle(deployed))
            is not ComposeReadOutcome.ParsedCompose written
        )
            return forbidden;

        var adopted = AdoptedFolderRules.Find(state, written.Stack, deployed.Services, stack);
        return (caller with { AllowRules = [.. caller.AllowRules, .. adopted] }).CheckDeploy(state, stack);
    }

    private async Task<ResolvedProjectMounts> ResolveMountsAsync(
        StackSpec stack,
        DeployRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        if (request.Sources is { } sources)
            request = request with { Sources = await files.ApplyPatchesAsync(stack.Name, sources, ct) };
        var existing = await volumes.InspectProjectVolumesAsync(stack.Name, ct);
        var state = store.Current;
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
            Caller = caller,
            IsScoped = caller.Stack is not null,
            BuiltImages = request.Bundle.BuiltImages,
            LocalImages = request.Bundle.LocalImages,
            BuildInputs = request.BuildInputs ?? ReadOnlyDictionary<string, string>.Empty,
            UsesIgnoredOverride = request.UsesIgnoredOverride,
        };
    }

    /// <summary>
    /// Omits secret values carried over from the last deploy if a newer version has been stored since. An amendment
    /// brings only those that it changes.
    /// </summary>
    private async Task<IReadOnlyList<EncryptedSecretValue>> WithoutReplacedSecretsAsync(
        ParsedDeploy deploy,
        IReadOnlyList<EncryptedSecretValue> values,
        CancellationToken ct
    )
    {
        if (deploy.Base is not { } deployed)
            return values;
        var retained = deploy.BaseCompose is { } read
            ? await secrets.ReadAsync(
                read.Stack,
                cipher.OpenBundle(deployed) with
                {
                    Variables = read.Variables,
                },
                [],
                ct
            )
            : [];
        return
        [
            .. values.Where(v =>
                store.Current.FindSecret(v.Kind, v.Name) is not { } newest
                || (deploy.Amendment is null && !newest.OverridesFiles && newest.CreatedAt <= deployed.CreatedAt)
                || !retained.Any(k => (k.Kind, k.Name, k.Fingerprint) == (v.Kind, v.Name, v.Fingerprint))
            ),
        ];
    }
}
