using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Provisioning;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary><c>gantry volume rm</c> and <c>gantry volume prune</c></summary>
internal static class VolumeRemovalCommands
{
    // Measuring reads all files of all volumes.
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromMinutes(10);

    public static Command CreateRm(SharedArguments shared)
    {
        var volumes = SharedArguments.ToVariadic(shared.CreateVolumeArgument());
        var node = shared.CreateNodeFilter(
            "Only remove the copy on this node, for example a stale one (default: all copies)"
        );
        var deleteData = new Option<bool>("--delete-data")
        {
            Description = "Also delete the folder of a shared volume, which is kept by default",
        };
        var command = new Command("rm", "Remove one or more volumes and their data. No service may use the data")
        {
            Aliases = { "remove" },
        };
        return command
            .With(volumes, node, deleteData, shared.Common.Yes, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(volumes),
                    async name =>
                    {
                        try
                        {
                            // The preview rejects unknown and in-use volumes before the confirmation prompt.
                            var preview = await context.Api.CallAsync(
                                CreateRequest(name, context.Get(node)).AsDryRun(),
                                ct
                            );
                            return await RemoveAllAsync(context, [preview], context.Get(node), withCopies: false, ct);
                        }
                        catch (CliException ex) when (ex.Code == VolumeItem.SharedProblemCode)
                        {
                            return await new ResourceClient(context, ResourceKind.Volume).RemoveAsync(
                                name,
                                context.Get(deleteData),
                                context.Get(context.Common.Yes),
                                ct
                            );
                        }
                    },
                    ct
                ));
    }

    public static Command CreatePrune(SharedArguments shared)
    {
        var command = new Command(
            "prune",
            "Remove all unused volumes of stacks that no longer exist, and their data, except those of relative mounts"
        );
        return command
            .With(shared.Common.Yes, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var usage = await ReadUsageAsync(context, isMeasured: false, ct);
                var used = usage.Items.Where(u => u.Containers > 0).Select(u => u.Name).ToHashSet();
                var list = await context.Api.CallAsync(VolumeApi.List, ct);
                var unused = list.Items.Where(v => v.Kept && !used.Contains(v.Name)).ToList();
                var folders = unused.Select(v => v.Name).Where(ProjectVolumeName.HoldsFolder).ToList();
                if (unused.RemoveAll(v => folders.Contains(v.Name)) > 0)
                    context.Printer.WriteNote(ProjectVolumeName.DescribeKept(folders));
                if (unused.Count > 0)
                    return await RemoveAllAsync(context, unused, node: null, withCopies: true, ct);
                context.Printer.WriteNote(
                    folders.Count > 0
                        ? "Nothing else to remove."
                        : "Nothing to remove: every volume belongs to a stack or is used by a container."
                );
                return ExitCode.Ok;
            });
    }

    /// <summary>Queries all nodes for their volume usage, and reports those that did not respond.</summary>
    /// <param name="isMeasured">Whether to include sizes.</param>
    public static async Task<VolumeDiskUsageResponse> ReadUsageAsync(
        CommandContext context,
        bool isMeasured,
        CancellationToken ct
    )
    {
        var uses = await context.Api.CallAsync(
            VolumeApi.GetDiskUsage.WithQuery("size", isMeasured),
            MeasureTimeout,
            ct
        );
        if (uses.Missing.Count > 0)
            context.Printer.WriteWarning(
                $"No response from {string.Join(", ", uses.Missing)}: volumes on these nodes are not included."
            );
        return uses;
    }

    private static async Task<int> RemoveAllAsync(
        CommandContext context,
        List<VolumeItem> volumes,
        string? node,
        bool withCopies,
        CancellationToken ct
    )
    {
        var texts = volumes.ConvertAll(v => Describe(v, withCopies));
        var requests = volumes.ConvertAll(v => CreateRequest(v.Name, node).WithQuery("copies", withCopies));
        if (context.IsDryRun)
        {
            foreach (var (text, request) in texts.Zip(requests))
            {
                context.Printer.WriteLine($"Would remove volume {text}.");
                await ChangeEffects.PrintAsync(context, request, ct);
            }

            return ExitCode.Ok;
        }

        var question =
            volumes.Count == 1
                ? $"Remove volume {texts[0]} and its data?"
                : $"Remove {volumes.Count} volumes and their data: {string.Join("; ", texts)}?";
        if (!await ChangeEffects.ConfirmAsync(context, requests, question, ct))
            return ExitCode.Error;
        return await PerObjectCommandRunner.RunAsync(
            context,
            [.. volumes.Select(v => v.Name)],
            async name =>
            {
                var removed = await context.Api.CallAsync(
                    CreateRequest(name, node).WithQuery("copies", withCopies),
                    ct
                );
                context.Printer.WriteLine($"Removed volume {Describe(removed, withCopies)}.");
                return ExitCode.Ok;
            },
            ct
        );
    }

    private static string Describe(VolumeItem volume, bool withCopies)
    {
        var nodes = volume.Nodes.Union(volume.StaleNodes).ToList();
        var text = nodes.Count == 0 ? volume.Name : $"{volume.Name} from {string.Join(", ", nodes)}";
        var copies = volume.Copies.Select(copy => copy.Name).Except([volume.Name]).ToList();
        return withCopies && copies.Count > 0 ? $"{text} (with its copies {string.Join(", ", copies)})" : text;
    }

    private static ApiRequest<VolumeItem> CreateRequest(string volume, string? node) =>
        VolumeApi.Remove.Bind(volume).WithQuery("node", node);
}
