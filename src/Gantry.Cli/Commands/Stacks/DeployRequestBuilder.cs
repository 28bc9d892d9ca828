using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Stacks;

/// <summary>The options of a deploy or plan. Gathering reads the files and builds the request.</summary>
internal sealed class DeployRequestBuilder(
    CommandContext context,
    StackFileOptions options,
    string? stack,
    bool prune,
    bool strict,
    ImageTagResolutionMode resolveImage = ImageTagResolutionMode.Changed,
    string? message = null,
    bool builds = false
)
{
    private ProjectSourceScanner? _scanner;

    private LocalImageUploader Images => field ??= new(context.Api, context.Environment);

    /// <inheritdoc cref="DeployRequest.Labels"/>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="DeployRequest.AllowEmptyVolumes"/>
    public bool AllowsEmptyVolumes { get; init; }

    /// <summary>Whether to apply <see cref="StackNameCheck"/> to the name that was given as an argument.</summary>
    public bool ChecksName { get; init; }

    /// <summary>Read instead of the files that the options name.</summary>
    public ComposeFileOptions? Files { get; init; }

    /// <summary>Used instead of the services that the options name.</summary>
    public ServiceSelection? Selection { get; init; }

    private ComposeFileOptions Source =>
        Files
        ?? new(
            context.GetAll(options.Files),
            context.GetAll(options.EnvFiles),
            context.GetAll(options.Profiles),
            stack ?? context.Get(options.ProjectName),
            context.Get(options.ProjectDirectory),
            context.Get(options.AllowOutside)
        )
        {
            Selection = Selection ?? options.GetSelection(context),
        };

    /// <param name="isDryRun">If true, images are not sent to the cluster.</param>
    public async Task<(string Stack, DeployRequest Request)> GatherAsync(bool isDryRun, CancellationToken ct) =>
        await CompleteAsync(await GatherAndBuildAsync(ct), isDryRun, ct);

    /// <summary>Turns the result of <see cref="GatherAndBuildAsync"/> into a request.</summary>
    public async Task<(string Stack, DeployRequest Request)> CompleteAsync(
        GatheredComposeBundle gathered,
        bool isDryRun,
        CancellationToken ct
    )
    {
        if (gathered.Reading is ComposeReadResult.ValidStack read)
        {
            var desired = read.Stack.Services.Where(s =>
                gathered.Bundle.BuiltImages.ContainsKey(s.Name)
                || (resolveImage == ImageTagResolutionMode.Changed && LocalImageUploader.MayBeLocal(s))
            );
            gathered = gathered with { Bundle = await Images.AddToAsync(gathered.Bundle, [.. desired], isDryRun, ct) };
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
                Sources = await ScanSourcesAsync(gathered, ct),
                InPlace = context.Get(options.InPlace),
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

    /// <summary>Reads the files with their secrets, and builds the images if requested. It needs no server.</summary>
    public async Task<GatheredComposeBundle> GatherAndBuildAsync(CancellationToken ct)
    {
        var gathered = PrintNotes(await new LocalProject(context.Environment, Source).GatherWholeAsync(ct));
        if (ChecksName && stack is not null)
            await StackNameCheck.RunAsync(context, Source, gathered, ct);
        if (
            builds
            && gathered is { Reading: ComposeReadResult.ValidStack(var read, _), Bundle.ProjectDirectory: { } folder }
        )
        {
            var images = await new ImageBuilder(context.Environment, context.IsQuiet).RunAsync(read, folder, ct);
            gathered = gathered with { Bundle = gathered.Bundle with { BuiltImages = images } };
        }

        return gathered;
    }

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

    private GatheredComposeBundle PrintNotes(GatheredComposeBundle gathered)
    {
        foreach (var note in gathered.Notes)
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize(note));
        return gathered;
    }
}
