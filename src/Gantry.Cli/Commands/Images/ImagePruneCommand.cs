using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Images;

/// <summary><c>gantry image prune</c></summary>
internal static class ImagePruneCommand
{
    public static Command Create(SharedArguments parts) =>
        new Command("prune", "Remove the images that Gantry put on the nodes and that no container or rollback needs")
            .With(parts.Common.Yes, parts.Common.DryRun)
            .WithAction(parts, RunAsync);

    private static async Task<int> RunAsync(CommandContext session, CancellationToken ct)
    {
        var preview = await PruneAsync(session, isDryRun: true, ct);
        if (session.IsDryRun || preview.Items.Count == 0)
            return Print(session, preview, "Would remove");

        var question = $"Remove {string.Join("; ", preview.Items.Select(Format))}?";
        if (!session.Get(session.Common.Yes) && !await ConfirmationPrompt.ConfirmAsync(session, preview: null, question, ct))
            return ExitCode.Error;
        return Print(session, await PruneAsync(session, isDryRun: false, ct), "Removed");
    }

    private static int Print(CommandContext session, ImagePruneResponse response, string verb)
    {
        foreach (var image in response.Items)
            session.Printer.WriteLine($"{verb} {Format(image)}.");
        if (response.Items.Count == 0)
            session.Printer.WriteNote("Nothing to remove: every image is in use, kept for a rollback, or was not put there by Gantry.");
        if (response.Missing.Count > 0)
            session.Printer.WriteWarning($"No response from {string.Join(", ", response.Missing)}: images on these nodes are not included.");
        return ExitCode.Ok;
    }

    private static string Format(PrunedImage image) => $"{image.Name} ({ByteSizeFormatter.Format(image.Bytes)}) from {image.Node}";

    private static Task<ImagePruneResponse> PruneAsync(CommandContext session, bool isDryRun, CancellationToken ct) =>
        session.Api.CallAsync(
            new ApiRequest("POST", ApiPathBuilder.With(ApiPathBuilder.Build("images", "prune"), ("dryRun", ApiPathBuilder.FormatFlag(isDryRun)))),
            ApiJsonContext.Default.ImagePruneResponse,
            ct);
}
