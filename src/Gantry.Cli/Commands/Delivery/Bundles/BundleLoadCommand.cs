using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Services;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary><c>gantry bundle load</c></summary>
internal sealed class BundleLoadCommand(CommandContext context, BundleFileReader bundle)
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "load",
            "Verify a bundle, store its images in the cluster's registry, and deploy its stack"
        );
        var file = command.AddArgument("FILE", "A file of 'gantry bundle create'");
        var allowEmpty = command.Declare(AllowEmptyVolumesOption.Create());
        return command
            .With([shared.Common.Yes, .. shared.Common.FileAnswers, shared.Common.Accept])
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                new ChangeSubmitter(context).CheckOptions();
                await using var content = Open(context, context.Get(file));
                var bundle = new BundleFileReader(content, context.Get(file));
                return await new BundleLoadCommand(context, bundle).RunAsync(context.Get(allowEmpty), ct);
            });
    }

    private static FileStream Open(CommandContext context, string file)
    {
        try
        {
            var content = File.OpenRead(Path.GetFullPath(file, context.Environment.WorkingDirectory));
            if (content.CanSeek)
                return content;
            content.Dispose();
            throw new IOException("It is read twice, so it cannot be a pipe.");
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot read {file}: {ex.Message}", cause: ex);
        }
    }

    private async Task<int> RunAsync(bool allowsEmptyVolumes, CancellationToken ct)
    {
        var index = await bundle.VerifyAsync(ct);
        if (context.IsDryRun)
        {
            context.Printer.WriteLine(
                $"The bundle is intact. Would deploy stack {index.Stack} with {string.Join(", ", index.Images.Select(i => i.Name))}."
            );
            return ExitCode.Ok;
        }

        // The services are pinned by ID, so the files need not change and no node asks another registry.
        var ids = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var image in index.Images)
        {
            if (!context.IsQuiet)
                context.Printer.WriteNote($"Loading {image.Name}");
            if (image.IsNeededByName)
                await PushAsync(image, image.Name, movesTag: true, ct);
            if (image.Services.Count == 0)
                continue;
            var id = await PushAsync(image, GetRegistryName(index.Stack, image), movesTag: false, ct);
            foreach (var service in image.Services)
                ids[service] = id;
        }

        var request = new DeployRequest(index.Files with { BuiltImages = ids })
        {
            AllowEmptyVolumes = allowsEmptyVolumes,
            Sources = index.Sources,
            BuildInputs = index.BuildInputs,
        };
        return await DeployCommand.SubmitAsync(context, index.Stack, request, bundle.ReadChunk, ct);
    }

    private static string GetRegistryName(string stack, BundledImage image) =>
        $"{ClusterRegistry.Host}/{stack}/{ImageReferenceParser.GetRepository(image.Name).Split('/')[^1]}";

    /// <returns>The image's ID.</returns>
    private async Task<string> PushAsync(BundledImage image, string name, bool movesTag, CancellationToken ct)
    {
        await using var archive = bundle.OpenImage(image);
        var target = new ImagePushTarget(name) { MovesTag = movesTag };
        var result = await new ImagePusher(context.Api, context.Printer, context.IsQuiet).PushAsync(
            archive,
            target,
            ct
        );
        if (result.Warning is { } warning)
            context.Printer.WriteWarning(warning);
        return result.Id;
    }
}
