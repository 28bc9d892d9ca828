using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Delivery.Images;

/// <summary><c>gantry image prune</c></summary>
internal static class ImagePruneCommand
{
    public static Command Create(SharedArguments shared) =>
        new Command(
            "prune",
            "Remove the images that no container or rollback needs: those that Gantry put on the nodes, and those without a tag in the cluster's registry"
        )
            .With(shared.Common.Yes, shared.Common.DryRun)
            .WithAction(shared, RunAsync);

    private static async Task<int> RunAsync(CommandContext context, CancellationToken ct)
    {
        var preview = await PruneAsync(context, isDryRun: true, ct);
        if (context.IsDryRun || preview.Items.Count == 0)
            return Print(context, preview, "Would remove");

        if (!await ChangeEffects.ConfirmAsync(context, [ImageApi.Prune], "Remove these images?", ct))
            return ExitCode.Error;
        return Print(context, await PruneAsync(context, isDryRun: false, ct), "Removed");
    }

    private static int Print(CommandContext context, ImagePruneResponse response, string verb)
    {
        foreach (var image in response.Items)
            context.Printer.WriteLine($"{verb} {Format(image)}.");
        if (response.Items.Count == 0)
            context.Printer.WriteNote(
                "Nothing to remove: every image is in use, kept for a rollback, tagged in the registry, or was not put there by Gantry."
            );
        if (response.Missing.Count > 0)
            context.Printer.WriteWarning(
                $"No response from {string.Join(", ", response.Missing)}: images on these nodes are not included."
            );
        return ExitCode.Ok;
    }

    private static string Format(PrunedImage image) =>
        $"{image.Name} ({ByteSizeFormatter.Format(image.Bytes)}) from {image.Node}";

    private static Task<ImagePruneResponse> PruneAsync(CommandContext context, bool isDryRun, CancellationToken ct) =>
        context.Api.CallAsync(ImageApi.Prune.AsDryRun(isDryRun), ct);
}
