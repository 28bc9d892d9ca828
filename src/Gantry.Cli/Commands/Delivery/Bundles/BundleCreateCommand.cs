using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary><c>gantry bundle create</c></summary>
/// <param name="architecture">Null for that of each local image, or of this machine's Docker.</param>
internal sealed class BundleCreateCommand(CommandContext context, DeployRequestBuilder builder, string? architecture)
{
    private readonly LocalDocker _docker = new(context.Environment);

    public static Command Create(SharedArguments shared)
    {
        var file = new Argument<string>("FILE") { Description = "The bundle to write" };
        var files = new StackFileOptions(shared.Common.Project);
        var build = new Option<bool>("--build")
        {
            Description = "Also build the services that have both `build:` and `image:`, using Docker on this machine",
        };
        var architecture = new Option<string?>("--arch")
        {
            Description = "Architecture of the nodes at the site, for example arm64 (default: that of the images here)",
            HelpName = "ARCH",
        };
        return files
            .AddTo(
                new Command(
                    "create",
                    "Write a stack's files and images into one file. Images are built or pulled as necessary"
                )
            )
            .With(file, build, architecture, files.ProjectRoot, files.MaxMountSize)
            .WithAction(shared, async (context, ct) =>
            {
                var builder = new DeployRequestBuilder(
                    context,
                    files,
                    stack: null,
                    prune: true,
                    strict: false,
                    builds: context.Get(build) ? BuildMode.Always : BuildMode.IfChanged
                );
                var gathered = await builder.BuildAsync(
                    await builder.ReadOfflineAsync(context.Get(architecture), ct),
                    skipped: [],
                    isDryRun: false,
                    ct
                );
                var stack = new OfflineComposeReader(context, files, stack: null).GetValidStack(gathered).Stack;
                await new BundleCreateCommand(context, builder, context.Get(architecture)).RunAsync(
                    context.Get(file),
                    stack,
                    gathered,
                    ct
                );
                return ExitCode.Ok;
            });
    }

    private async Task RunAsync(string file, StackSpec stack, GatheredComposeBundle gathered, CancellationToken ct)
    {
        var files = gathered.Bundle with { RegistryLogins = [] };
        var sources = await builder.ScanSourcesAsync(gathered, ct) ?? [];
        if (sources.Find(source => source.Problem is not null) is { } unusable)
            throw new CliException(ExitCode.Validation, $"Cannot add {unusable.Path}: {unusable.Problem}");
        foreach (var missing in sources.Where(source => source.Tree is null))
            context.Printer.WriteWarning($"{missing.Path} does not exist, so it is not in the bundle.");

        var images = ListImages(stack);
        try
        {
            var path = Path.GetFullPath(file, context.Environment.WorkingDirectory);
            if (File.Exists(path) && !await BundleFileReader.IsBundleAsync(path, ct))
                throw CliException.CreateUsageError(
                    $"{file} exists, and is not a bundle.",
                    "FILE is the bundle to write. Choose another name, and select compose files with -f."
                );
            await using var writer = new BundleFileWriter(path);
            foreach (var image in images)
            {
                context.Printer.WriteNote($"Adding {image.Name}");
                await writer.AddCompressedAsync(image.Path, archive => SaveAsync(image.Name, archive, ct), ct);
            }

            foreach (var chunk in sources.SelectMany(source => source.Tree?.GetChunks() ?? []).Distinct())
                await writer.AddAsync(BundleIndex.GetChunkPath(chunk), new MemoryStream(builder.ReadChunk(chunk)), ct);

            var index = new BundleIndex(BundleIndex.CurrentVersion, stack.Name, files, images)
            {
                Sources = sources.Count == 0 ? null : sources,
                BuildInputs = builder.BuildInputs,
            };
            var (checksum, bytes) = await writer.CompleteAsync(index, ct);
            context.Printer.WriteNote($"Wrote stack {stack.Name} to {file} ({ByteSizeFormatter.Format(bytes)}).");
            context.Printer.WriteLine($"{checksum}  {file}");
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot write {file}: {ex.Message}", cause: ex);
        }

        WarnAboutContent(stack, files.ProjectDirectory ?? "");
    }

    private void WarnAboutContent(StackSpec stack, string projectFolder)
    {
        foreach (
            var (service, source) in from service in stack.Services
            from mount in service.Container.Mounts
            where
                mount is { Type: MountType.Bind, ProjectPath: null }
                && $"{mount.Source}/".StartsWith($"{projectFolder}/", StringComparison.Ordinal)
            select (service.Name, mount.Source)
        )
            context.Printer.WriteWarning(
                $"Service {service} mounts {source}, which is not in the bundle. Copy it to that path on the nodes, or declare it under 'configs'."
            );
        if (stack.Secrets.Where(secret => !secret.External).Select(secret => secret.Name).ToList() is [_, ..] secrets)
            context.Printer.WriteWarning(
                $"The bundle is not encrypted, and contains these secrets: {string.Join(", ", secrets)}. To leave them out, declare them with 'external: true'."
            );
    }

    private static List<BundledImage> ListImages(StackSpec stack) =>
        [
            .. stack
                .Services.SelectMany(service => service.Container.GetImages())
                .Distinct()
                .Select(
                    (name, i) =>
                        new BundledImage(
                            name,
                            $"images/{i + 1}.tar.gz",
                            [.. stack.Services.Where(s => s.Container.Image == name).Select(s => s.Name)],
                            stack.Services.Any(s => s.Container.GetAuxiliaryImages().Contains(name))
                        )
                ),
        ];

    private async Task SaveAsync(string name, Stream archive, CancellationToken ct)
    {
        var local = await FindLocalAsync(name, ct);
        if (local is null && ClusterRegistry.Contains(name))
        {
            await using var export = await context.Api.OpenAsync(
                ImageApi.Export.WithQuery("name", name).WithQuery("architecture", architecture),
                ct
            );
            await export.Body.CopyToAsync(archive, ct);
            return;
        }

        if (local is null)
        {
            string[] platform = architecture is null ? [] : ["--platform", $"linux/{architecture}"];
            await _docker.RunAsync(["pull", .. platform, name], Stream.Null, ct);
            local = await FindLocalAsync(name, ct)
                ?? throw new CliException(ExitCode.Error, $"Image {name} is not available for {architecture}.");
        }

        // A name without a tag would mean all tags of its repository.
        await _docker.RunAsync(["save", local.Id], archive, ct);
    }

    private async Task<LocalImageDetails?> FindLocalAsync(string name, CancellationToken ct) =>
        (await _docker.FindAsync([name], ct)).FirstOrDefault(image =>
            architecture is null || image.Architecture == architecture
        );
}
