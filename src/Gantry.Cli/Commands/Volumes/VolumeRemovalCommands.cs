using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Volumes;

namespace Gantry.Cli.Commands.Volumes;

/// <summary><c>gantry volume rm</c> and <c>gantry volume prune</c></summary>
internal static class VolumeRemovalCommands
{
    // Measuring reads all files of all volumes.
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromMinutes(10);

    public static Command CreateRm(SharedArguments parts)
    {
        var volumes = SharedArguments.ToVariadic(parts.CreateVolumeArgument());
        var node = parts.CreateNodeFilter("Only remove the copy on this node, for example a stale one (default: all copies)");
        var command = new Command("rm", "Remove one or more volumes and their data. No service may use the data") { Aliases = { "remove" } };
        return command.With(volumes, node, parts.Common.Yes, parts.Common.DryRun).WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(volumes), async name =>
        {
            // The preview rejects unknown and in-use volumes before the confirmation prompt.
            var preview = await RemoveAsync(session, name, session.Get(node), isDryRun: true, ct);
            return await RemoveAllAsync(session, [preview], session.Get(node), ct);
        }, ct));
    }

    public static Command CreatePrune(SharedArguments parts)
    {
        var command = new Command("prune", "Remove all unused volumes of stacks that no longer exist, and their data");
        return command.With(parts.Common.Yes, parts.Common.DryRun).WithAction(parts, async (session, ct) =>
        {
            var used = (await UsesAsync(session, isMeasured: false, ct)).Where(u => u.Containers > 0).Select(u => u.Name).ToHashSet();
            var list = await session.Api.GetAsync(ApiPathBuilder.Build("volumes"), ApiJsonContext.Default.ListResponseVolumeItem, ct);
            var unused = list.Items.Where(v => v.Kept && !used.Contains(v.Name)).ToList();
            if (unused.Count > 0)
                return await RemoveAllAsync(session, unused, node: null, ct);
            session.Printer.WriteNote("Nothing to remove: every volume belongs to a stack or is used by a container.");
            return ExitCode.Ok;
        });
    }

    /// <summary>Queries all nodes for their volume usage, and reports those that did not respond.</summary>
    /// <param name="isMeasured">With sizes.</param>
    public static async Task<IReadOnlyList<VolumeDiskUsage>> UsesAsync(CommandContext session, bool isMeasured, CancellationToken ct)
    {
        var uses = await session.Api.GetAsync(ApiPathBuilder.With(ApiPathBuilder.Build("volume-uses"), ("size", ApiPathBuilder.FormatFlag(isMeasured))), ApiJsonContext.Default.VolumeDiskUsageResponse, MeasureTimeout, ct);
        if (uses.Missing.Count > 0)
            session.Printer.WriteWarning($"No response from {string.Join(", ", uses.Missing)}: volumes on these nodes are not included.");
        return uses.Items;
    }

    private static async Task<int> RemoveAllAsync(CommandContext session, List<VolumeItem> volumes, string? node, CancellationToken ct)
    {
        var texts = volumes.Select(v => $"{v.Name} from {string.Join(", ", v.Nodes.Union(v.StaleNodes))}").ToList();
        if (session.IsDryRun)
        {
            texts.ForEach(t => session.Printer.WriteLine($"Would remove volume {t}."));
            return ExitCode.Ok;
        }

        var question = volumes.Count == 1 ? $"Remove volume {texts[0]} and its data?" : $"Remove {volumes.Count} volumes and their data: {string.Join("; ", texts)}?";
        if (!session.Get(session.Common.Yes) && !await ConfirmationPrompt.ConfirmAsync(session, preview: null, question, ct))
            return ExitCode.Error;
        return await PerObjectCommandRunner.RunAsync(session, [.. volumes.Select(v => v.Name)], async name =>
        {
            var removed = await RemoveAsync(session, name, node, isDryRun: false, ct);
            session.Printer.WriteLine($"Removed volume {name} from {string.Join(", ", removed.Nodes)}.");
            return ExitCode.Ok;
        }, ct);
    }

    private static Task<VolumeItem> RemoveAsync(CommandContext session, string volume, string? node, bool isDryRun, CancellationToken ct) => session.Api.CallAsync(
        ApiRequest.Delete(ApiPathBuilder.With(ApiPathBuilder.Build("volumes", volume), ("node", node), ("dryRun", ApiPathBuilder.FormatFlag(isDryRun)))), ApiJsonContext.Default.VolumeItem, ct);
}
