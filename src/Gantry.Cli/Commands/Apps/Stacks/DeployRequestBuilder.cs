using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>The options of a deploy or plan. Gathering reads the files and builds the request.</summary>
internal sealed class DeployRequestBuilder(
    CommandContext context,
    StackFileOptions options,
    string? stack,
    bool prune,
    bool strict,
    ImageTagResolutionMode resolveImage = ImageTagResolutionMode.Changed,
    string? message = null,
    BuildMode builds = BuildMode.IfChanged
)
{
    private ProjectSourceScanner? _scanner;
    private DeployInputs? _inputs;
    private BuildResults _built = BuildResults.None;
    private bool? _overrideAnswer;
    private Danger? _overrideDanger;

    private LocalImageUploader Images => field ??= new(context.Api, context.Printer, context.IsQuiet);

    /// <inheritdoc cref="DeployRequest.Labels"/>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="DeployRequest.ImagesFrom"/>
    public string? ImagesFrom { get; init; }

    /// <inheritdoc cref="DeployRequest.AllowEmptyVolumes"/>
    public bool AllowsEmptyVolumes { get; init; }

    /// <summary>Whether to apply <see cref="StackNameCheck"/> to the name that was given as an argument.</summary>
    public bool ChecksName { get; init; }

    /// <summary>The stack and cluster that the project is deployed to; null if the caller has chosen them by itself.</summary>
    public ProjectTarget? Target { get; init; }

    /// <summary>Whether an option or an argument names the stack.</summary>
    public bool HasExplicitName => stack is not null || context.Get(options.ProjectName) is not null;

    /// <summary>Read instead of the files that the options name.</summary>
    public ComposeFileOptions? Files { get; init; }

    /// <summary>Used instead of the services that the options name.</summary>
    public ServiceSelection? Selection { get; init; }

    /// <inheritdoc cref="DeployRequest.BuildInputs"/>
    public IReadOnlyDictionary<string, string>? BuildInputs => _built.Inputs.Count == 0 ? null : _built.Inputs;

    private bool CanAsk => context.IsInteractive && !context.IsDryRun && !context.Get(context.Common.Yes);

    private ComposeFileOptions Source =>
        Files
        ?? new(
            context.GetAll(options.Files),
            context.GetAll(options.EnvFiles),
            context.GetAll(options.Profiles),
            Target?.Stack ?? stack ?? context.Get(options.ProjectName),
            context.Get(options.ProjectDirectory),
            context.Get(options.AllowOutside)
        )
        {
            Selection = Selection ?? options.GetSelection(context),
        };

    /// <param name="isDryRun">If true, images are not sent to the cluster, and built only on request.</param>
    public async Task<(string Stack, DeployRequest Request)> GatherAsync(bool isDryRun, CancellationToken ct)
    {
        var gathered = await ReadAsync(ct);
        if (_overrideDanger is not null && !isDryRun && !context.IsDryRun)
        {
            context.ThrowIfNotAccepted(_overrideDanger);
            _overrideAnswer = true;
        }

        if (!isDryRun)
            FindTarget(gathered)?.Announce(gathered.Bundle.ComposeFiles.Select(file => file.Path));
        return await CompleteAsync(await BuildAsync(gathered, skipped: [], isDryRun, ct), isDryRun, ct);
    }

    /// <summary>Turns the result of <see cref="BuildAsync"/> into a request.</summary>
    public async Task<(string Stack, DeployRequest Request)> CompleteAsync(
        GatheredComposeBundle gathered,
        bool isDryRun,
        CancellationToken ct
    )
    {
        if (gathered.Reading is ComposeReadResult.ValidStack read)
        {
            // An image of that name on this machine may be older than the sources, whichever service names it.
            var kept = read
                .Stack.Services.Where(s => KeepsBuiltImage(s) && !gathered.Bundle.BuiltImages.ContainsKey(s.Name))
                .Select(s => s.Container.Image)
                .ToList();
            var desired = read.Stack.Services.Where(s =>
                gathered.Bundle.BuiltImages.ContainsKey(s.Name)
                || (
                    resolveImage != ImageTagResolutionMode.Never
                    && LocalImageUploader.MayBeLocal(s)
                    && !kept.Any(other => ImageReferenceParser.AreSame(other, s.Container.Image))
                )
            );
            var architectures = _inputs?.Architectures ?? [];
            var bundle = await Images.AddToAsync(
                gathered.Bundle,
                read.Stack.Name,
                ImagesFrom is null ? [.. desired] : [],
                architectures,
                isDryRun,
                ct
            );
            gathered = gathered with { Bundle = bundle };
        }

        var name = gathered.StackName
            ?? throw ComposeProblemReporter.ToException(
                (ComposeReadResult.ValidationFailure)gathered.Reading,
                gathered.Bundle
            );
        return (
            name,
            new DeployRequest(gathered.Bundle, prune, strict, message, resolveImage)
            {
                Labels = Labels,
                AllowEmptyVolumes = AllowsEmptyVolumes,
                Sources = (await ScanSourcesAsync(gathered, ct))?.ConvertAll(Shorten),
                InPlace = context.Get(options.InPlace),
                BuildInputs = BuildInputs,
                UsesIgnoredOverride = _overrideAnswer,
                ImagesFrom = ImagesFrom,
            }
        );
    }

    /// <returns>The sources of the relative bind mounts; null if there are none.</returns>
    public async Task<List<ProjectSource>?> ScanSourcesAsync(GatheredComposeBundle gathered, CancellationToken ct)
    {
        if (gathered is not { Reading: ComposeReadResult.ValidStack(var read, _), Bundle.ProjectDirectory: { } folder })
            return null;

        var boundary = new ProjectBoundary(folder, context.Environment.Variable("HOME"))
        {
            Root = context.Get(options.ProjectRoot) is { } root
                ? Path.GetFullPath(root, context.Environment.WorkingDirectory)
                : null,
        };
        var maxBytes = context.Get(options.MaxMountSize) is { } size
            ? ByteSizeParser.Parse(size)
                ?? throw CliException.CreateUsageError(
                    $"--max-mount-size '{size}' is not a size.",
                    "For example 512m or 2g."
                )
            : ProjectSourceScanner.DefaultMaxBytes;
        _scanner = new ProjectSourceScanner(folder, Source.AllowsOutside ? null : boundary, maxBytes);
        var reader = new LocalSourceReader(
            context,
            _scanner,
            folder,
            [.. read.FileAnswers ?? [], .. context.FileAnswers]
        );
        var sources = await reader.ReadAsync(read, ct);
        if (EncryptedMountCheck.FindProblem(read, sources, _scanner, folder) is { } encrypted)
            throw new CliException(ExitCode.Validation, encrypted);
        return sources.Count > 0 ? sources : null;
    }

    /// <inheritdoc cref="ProjectSourceScanner.ReadChunk"/>
    public byte[] ReadChunk(string digest) => _scanner!.ReadChunk(digest);

    /// <summary>Reads the files with their secrets and the stack's stored variables.</summary>
    public async Task<GatheredComposeBundle> ReadAsync(CancellationToken ct)
    {
        var source = Source;
        if (source.StackName is { } known)
            _inputs = await FetchInputsAsync(known, ct);
        source = source with
        {
            StoredVariables = _inputs?.Variables,
            SkipsOverride = !await UsesOverrideAsync(source, ct),
        };
        var gathered = PrintNotes(await new LocalProject(context.Environment, source).GatherWholeAsync(ct));
        if (ChecksName && stack is not null)
            await StackNameCheck.RunAsync(context, source, gathered, ct);

        // The name was in a file that can be read only once.
        if (source.StackName is null && gathered.StackName is { } found)
            _inputs = await FetchInputsAsync(found, ct);
        return gathered;
    }

    /// <summary>Like <see cref="ReadAsync"/>, for a cluster that cannot be asked and does not have the stack.</summary>
    /// <param name="architecture">Of its nodes; null for that of this machine.</param>
    public async Task<GatheredComposeBundle> ReadOfflineAsync(string? architecture, CancellationToken ct)
    {
        _inputs = new DeployInputs(
            new Dictionary<string, string>(),
            [],
            architecture is null ? [] : [architecture],
            null
        );
        return PrintNotes(await new LocalProject(context.Environment, Source).GatherWholeAsync(ct));
    }

    /// <summary>Builds the images that need it, and adds their IDs.</summary>
    /// <inheritdoc cref="ProjectBuilder.BuildForDeployAsync" path="/param"/>
    public async Task<GatheredComposeBundle> BuildAsync(
        GatheredComposeBundle gathered,
        IReadOnlyCollection<string> skipped,
        bool isDryRun,
        CancellationToken ct
    )
    {
        if (gathered.Reading is not ComposeReadResult.ValidStack(var read, _))
            return gathered;
        _built = await CreateBuilder(read, gathered.Bundle).BuildForDeployAsync(builds, skipped, isDryRun, ct);
        return gathered with { Bundle = gathered.Bundle with { BuiltImages = _built.Images } };
    }

    public ProjectBuilder CreateBuilder(StackSpec read, Bundle bundle) => new(context, read, bundle, _inputs);

    /// <inheritdoc cref="LocalImageUploader.WithUnsent"/>
    public StackChangeResponse WithUnsentImages(StackChangeResponse plan) =>
        plan with
        {
            Plan = Images.WithUnsent(plan.Plan),
        };

    /// <summary>
    /// Like <see cref="GatherAsync"/>, but without registry logins, for commands that do not contact the server.
    /// </summary>
    public async Task<GatheredComposeBundle> GatherOfflineAsync(CancellationToken ct) =>
        PrintNotes(await new LocalProject(context.Environment, Source).GatherAsync(ct));

    private ProjectTarget? FindTarget(GatheredComposeBundle gathered)
    {
        if (Target is not null)
            return Target;
        return Files is null && gathered.StackName is { } name ? new ProjectTarget(context, name, Project: null) : null;
    }

    private ProjectSource Shorten(ProjectSource source) =>
        source.Tree is { } tree && TreePatch.Create(tree, _inputs?.Trees ?? []) is { } patch
            ? source with
            {
                Tree = null,
                Patch = patch,
            }
            : source;

    private bool KeepsBuiltImage(ServiceSpec service) =>
        _built.Inputs.ContainsKey(service.Name)
        || (
            builds == BuildMode.Never
            && _inputs?.Builds.Any(build => build.Service == service.Name && build.Image == service.Container.Image)
                is true
        );

    private Task<DeployInputs> FetchInputsAsync(string name, CancellationToken ct) =>
        context.Api.CallAsync(StackApi.GetInputs.Bind(name).WithQuery("trees", true), ct);

    /// <summary>An override file that is not in git may be a laptop's or the server's own, so the user is asked once.</summary>
    private async Task<bool> UsesOverrideAsync(ComposeFileOptions source, CancellationToken ct)
    {
        if (
            source.Files is not []
            || Target?.Project?.OverrideFile is not { } file
            || _inputs is null
            || _inputs.UsesIgnoredOverride is true
        )
            return true;
        if (!await IsLeftOutOfGitAsync(file, Target.Project.File, ct))
            return true;
        if (_inputs.UsesIgnoredOverride is false)
            return false;
        var name = Path.GetFileName(file);
        var reason = $"{name} is not in git, so it may be meant for development.";
        var danger = Danger.Create(Danger.OverrideFile, name, $"{reason} To leave it out, name the files with -f.");
        if (!CanAsk || context.AcceptedDangers.Contains(danger.Name))
        {
            _overrideDanger = danger;
            return true;
        }

        var question = $"{reason} Use it for stack {Target.Stack}, now and from now on?";
        _overrideAnswer = await context.Printer.ConfirmAsync(question, ct);
        return _overrideAnswer.Value;
    }

    private async Task<bool> IsLeftOutOfGitAsync(string file, string composeFile, CancellationToken ct)
    {
        var git = new GitIndexReader(context.Time, warn: _ => { });
        return await git.ReadAsync(file, ct) is { Tracked.Count: 0 }
            && await git.ReadAsync(composeFile, ct) is { Tracked.Count: > 0 };
    }

    private GatheredComposeBundle PrintNotes(GatheredComposeBundle gathered)
    {
        foreach (var note in gathered.Notes)
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize(note));
        return gathered;
    }
}
