using System.Text.Json;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Images;
using Gantry.Manager.Features.ProjectFiles;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Sources;

/// <summary>Turns a commit into the request that <c>gantry deploy</c> would send from its checkout, and deploys that.</summary>
internal sealed class CommitDeployer(
    StateStore store,
    DataKeyCipher cipher,
    DeployStackOperation deploy,
    ProjectFileStore files,
    ControlOperationExecutor executor,
    ImageDigestLookup images,
    RegistryAddresses addresses,
    CheckoutFolders checkouts,
    TimeProvider time
)
{
    /// <summary>Stands for the folder of the checkout, which differs each time.</summary>
    private const string ShownRoot = "/repository";

    public GitCredentials OpenCredentials(GitSource source) =>
        JsonSerializer.Deserialize(cipher.Open(source.SealedCredentials), ApiJsonContext.Default.GitCredentials)!;

    public GitClient Connect(GitSource source) =>
        new(ParseUrl(source), OpenCredentials(source), source.HostKey, checkouts.Create(), time)
        {
            AllowRules = SourceAccess.FindCaller(store.Current, source)?.AllowRules ?? [],
        };

    /// <exception cref="GitException">The commit cannot be fetched, or the owner has lost the right to deploy.</exception>
    public async Task<(GitCommit Commit, string Root)> CheckOutAsync(
        GitClient git,
        GitSource source,
        string reference,
        CancellationToken ct
    )
    {
        var (url, caller) = (ParseUrl(source), SourceAccess.ResolveCaller(store.Current, source));
        var checkout = new GitCheckout(git, submodule =>
        {
            if (
                submodule.Authority != url.Authority
                && SourceAccess.CheckHost(store.Current, caller, submodule) is { } forbidden
            )
                throw new GitException($"The submodule {submodule} is refused. {forbidden.Reason}")
                {
                    IsPermanent = true,
                };
        });
        return (await checkout.WriteAsync(url, reference, ct), checkout.Root);
    }

    /// <summary>
    /// Deploys a checkout, and stores the source with its commit in the same transaction. If no person attends, a commit
    /// with unchanged input is only stored.
    /// </summary>
    /// <param name="prepare">
    /// Runs first in that transaction, and returns the source to store. Null refuses the deploy as a conflict.
    /// </param>
    /// <exception cref="ApiProblemException">The files of the commit are refused.</exception>
    /// <exception cref="ImageMissingException">No person attends, and the commit must wait.</exception>
    public async Task<StackChangeReport> DeployAsync(
        GitSource source,
        (GitCommit Commit, string Root) checkout,
        StackEtagPrecondition condition,
        RequestContext call,
        Func<ChangeContext, GitSource?> prepare,
        CancellationToken ct
    )
    {
        var gathered = await GatherAsync(source, checkout.Root, checkout.Commit, ct);
        var (request, notes) = await ReadAsync(source, gathered, checkout.Root, call.IsDryRun, ct);

        // The deploy refuses invalid files.
        var stack = gathered.Reading is ComposeReadResult.ValidStack valid ? valid.Stack : null;
        var input = CreateInput(stack ?? new StackSpec(source.Stack, [], [], []));
        if (call.IsUnattended && stack is not null && await input.IsSameAsAsync(source.Input, ct))
            return await executor.RunAsync(StoreOnly, call, ct);

        GitSource? prepared = null;
        var extension = new DeployExtension
        {
            LookUpImages = () => input.ResolveImagesAsync(ct),
            BeforeCommit = context =>
            {
                prepared = PrepareSource(context);
                return prepared is null ? CreateConflict(source.Stack) : null;
            },
            AfterCommit = (context, outcome) => Record(context.Tx, prepared!, checkout.Commit, outcome),
        };
        var report = await deploy.RunAsync(
            source.Stack,
            request with
            {
                Message = checkout.Commit.Subject,
            },
            condition,
            call,
            extension,
            ct
        );
        return report with { Warnings = [.. notes, .. report.Warnings] };

        CommitInput CreateInput(StackSpec spec) =>
            new(
                store,
                images,
                addresses.Normalize(spec),
                new CommitInputHasher(checkout.Root, gathered.Bundle, spec).Compute(request, ct),
                waits: call.IsUnattended && source.Settings.ImageTimeout != TimeSpan.Zero
            );

        StackChangeOutcome StoreOnly(ChangeContext context)
        {
            if (PrepareSource(context) is not { } stored)
                return CreateConflict(source.Stack);
            context.Tx.Put(stored);
            return new StackChangeOutcome.Unchanged(source.Stack);
        }

        GitSource? PrepareSource(ChangeContext context)
        {
            if (prepare(context) is not { } stored)
                return null;
            return stored with
            {
                Commit = checkout.Commit,
                Input = input.ToRecord(context, stored.Input, checkout.Commit),
                HasNewSettings = false,
                Wait = null,
                Refusal = null,
                FetchFailure = null,
            };
        }
    }

    public static StackChangeOutcome.Conflict CreateConflict(string stack) =>
        new($"Stack {stack} or its source has changed meanwhile. Try again.");

    private static GitUrl ParseUrl(GitSource source) => GitUrl.TryParse(source.Settings.Url)!;

    private static void Record(Transaction tx, GitSource source, GitCommit commit, StackChangeOutcome outcome)
    {
        if (outcome is StackChangeOutcome.DeploymentStarted started)
            tx.Put(tx.State.Find(started.DeploymentId)! with { Commit = commit.Id, Message = commit.Subject });
        tx.Put(
            source with
            {
                Revision = tx.State.FindStack(source.Stack)?.Revision,
                Warnings = SourcePoller.Summarize(outcome.WarningGroups),
            }
        );
    }

    private async Task<(DeployRequest Request, List<string> Notes)> ReadAsync(
        GitSource source,
        GatheredComposeBundle gathered,
        string root,
        bool isDryRun,
        CancellationToken ct
    )
    {
        var settings = source.Settings;
        var folder = gathered.Bundle.ProjectDirectory!;
        var bundle = gathered.Bundle with
        {
            ComposeFiles =
            [
                .. gathered.Bundle.ComposeFiles.Select(file =>
                    file with
                    {
                        Path = Path.GetRelativePath(root, Path.GetFullPath(file.Path, root)),
                    }
                ),
            ],
            ProjectDirectory = ShownRoot + folder[root.Length..],
        };
        var request = new DeployRequest(bundle, !settings.KeepsServices, settings.IsStrict);
        List<string> notes =
        [
            .. gathered.Notes.Select(note => note.Replace(root, ShownRoot, StringComparison.Ordinal)),
        ];
        if (gathered.Reading is not ComposeReadResult.ValidStack(var stack, _))
            return (request, notes);

        ThrowIfBuilt(stack);
        var scanner = new ProjectSourceScanner(
            folder,
            new ProjectBoundary(folder, home: null) { Root = root },
            GitClient.MaxBytes
        );
        var sources = scanner
            .Scan(stack, ct)
            .ConvertAll(found =>
                found with
                {
                    Tree = found.Tree?.MarkTracked(_ => true),
                    Git = GitIgnoreReader.Read(root, Path.GetFullPath(found.Path, folder), found.Tree),
                    HasNoOwners = true,
                    Problem = found.Problem?.Replace(root, ShownRoot, StringComparison.Ordinal),
                }
            );
        if (EncryptedMountCheck.FindProblem(stack, sources, scanner, folder) is { } encrypted)
            throw ApiProblemFactory.CreateRefused(encrypted);
        if (sources.Count == 0)
            return (request, notes);
        if (!isDryRun)
            await files.AddMissingAsync(
                source.Stack,
                sources.SelectMany(found => found.Tree?.GetChunks() ?? []),
                scanner.ReadChunk,
                ct
            );
        notes.AddRange(FindLfsWarnings(sources, scanner));
        return (request with { Sources = sources }, notes);
    }

    private async Task<GatheredComposeBundle> GatherAsync(
        GitSource source,
        string root,
        GitCommit commit,
        CancellationToken ct
    )
    {
        var settings = source.Settings;
        var options = new ComposeFileOptions(
            settings.Files ?? [],
            settings.EnvFiles ?? [],
            settings.Profiles ?? [],
            source.Stack,
            settings.ProjectDirectory,
            AllowsOutside: false
        )
        {
            StoredVariables = cipher.OpenVariables(store.Current, source.Stack),
        };
        try
        {
            var confined = ProjectEnvironment.CreateConfined(root);
            var environment = confined with
            {
                Variable = name => name == CommitInputHasher.CommitVariable ? commit.Id : confined.Variable(name),
            };
            return await new ComposeBundleGatherer(environment).GatherWholeAsync(options, ct);
        }
        catch (Exception ex) when (ex is ProjectException or ArgumentException or IOException)
        {
            var text = string.Join(' ', [ex.Message, .. (ex as ProjectException)?.Details ?? []]);
            throw ApiProblemFactory.CreateRefused(text.Replace(root, ShownRoot, StringComparison.Ordinal));
        }
    }

    // Otherwise the stack would name the commit, but run an image of older code.
    private static void ThrowIfBuilt(StackSpec stack)
    {
        if (stack.Services.FirstOrDefault(service => service.Build is { IsOnlySource: true }) is { } built)
            throw ApiProblemFactory.CreateRefused(
                $"Service '{built.Name}' has 'build' and no image, but the cluster does not build. Build and push the image in CI, and name it under 'image' with the tag ${{GANTRY_COMMIT}}."
            );
    }

    // source: https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md
    private static IEnumerable<string> FindLfsWarnings(List<ProjectSource> sources, ProjectSourceScanner scanner) =>
        from source in sources
        where
            (source.Tree?.Files ?? []).Any(file =>
                file.Chunks is [var only] && scanner.ReadChunk(only).AsSpan().StartsWith("version https://git-lfs."u8)
            )
        select $"{source.Path} has files in Git LFS, which Gantry does not download. The containers get their pointers.";
}
