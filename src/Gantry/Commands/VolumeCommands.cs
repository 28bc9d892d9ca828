using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry volume …</c></summary>
internal static class VolumeCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("volume", "Manage volumes").With(
            CreateLs(parts),
            CreateInspect(parts),
            VolumeBackupCommands.CreateBackup(parts),
            VolumeBackupCommands.CreateRestore(parts),
            VolumeMoveCommand.Create(parts),
            VolumeHomeCommands.CreateUse(parts),
            VolumeHomeCommands.CreateReset(parts),
            VolumeRemovalCommands.CreateRm(parts),
            VolumeRemovalCommands.CreatePrune(parts));

    /// <param name="isMeasured">With sizes.</param>
    private static ListCommandDefinition<VolumeItem> Listing(bool isMeasured) => new(
        new TableDefinition<VolumeItem>(
            ApiJsonContext.Default.VolumeItem,
            volume => volume.Name,
            volume => volume.Name,
            [
                new("NAME", (volume, _) => volume.Name),
                new("DRIVER", (volume, _) => volume.Driver),
                new("STACK", (volume, _) => volume.Stack ?? ""),
                .. isMeasured ? [new ListTableColumn<VolumeItem>("SIZE", (volume, _) => volume.Bytes is { } bytes ? ByteSizeFormatter.Text(bytes) : "-")] : Array.Empty<ListTableColumn<VolumeItem>>(),
                new("NODES", (volume, _) => FormatNodes(volume)),
                new("USED BY", (volume, _) => string.Join(", ", volume.UsedBy)),
            ],
            new Dictionary<string, FilterKeyDefinition<VolumeItem>>
            {
                ["name"] = new(volume => [volume.Name]),
                ["driver"] = new(volume => [volume.Driver]),
                ["stack"] = new(volume => [volume.Stack ?? ""]),
                ["node"] = new(volume => [.. volume.Nodes, .. volume.StaleNodes]),
            }),
        ApiJsonContext.Default.ListResponseVolumeItem,
        ApiJsonContext.Default.WatchEventVolumeItem);

    private static string FormatNodes(VolumeItem volume)
    {
        var nodes = string.Join(", ", volume.Nodes.Concat(volume.StaleNodes.Select(node => $"{node} (stale)")));
        return volume.Move is { Message: null } move ? $"{nodes}; moving to {move.To}"
            : volume.Problem is not null ? $"{nodes}; unusable, see inspect".TrimStart(';', ' ')
            : nodes;
    }

    private static Command CreateLs(SharedArguments parts)
    {
        var size = SizeOption();
        return SharedArguments.List("List volumes").Shows(parts, canWatch: true).With(size).Does(parts, (session, ct) => session.Get(size)
            ? ListSizesAsync(session, ct)
            : session.ListAsync(ApiPathBuilder.Of("volumes"), () => Listing(isMeasured: false), ct));
    }

    private static async Task<int> ListSizesAsync(CommandContext session, CancellationToken ct)
    {
        var (shape, type, _) = Listing(isMeasured: true);
        var view = session.View(shape);
        var withSize = await MeasureAsync(session, ct);
        var list = await session.Api.GetAsync(ApiPathBuilder.Of("volumes"), type, ct);
        view.Print(list with { Items = [.. list.Items.Select(withSize)] });
        return ExitCode.Ok;
    }

    private static async Task<int> InspectSizesAsync(CommandContext session, IReadOnlyList<string> names, CancellationToken ct)
    {
        var view = session.View(Listing(isMeasured: true).Shape, new OutputFormat.Json());
        var withSize = await MeasureAsync(session, ct);
        return await PerObjectCommandRunner.DoAsync(session, names, async name =>
        {
            view.PrintOne(withSize(await session.Api.GetAsync(ApiPathBuilder.Of("volumes", name), ApiJsonContext.Default.VolumeItem, ct)));
            return ExitCode.Ok;
        }, ct);
    }

    /// <returns>Adds the size on all nodes to a volume.</returns>
    private static async Task<Func<VolumeItem, VolumeItem>> MeasureAsync(CommandContext session, CancellationToken ct)
    {
        if (session.Get(session.Common.Watch))
            throw CliException.Usage("--size measures the volumes once and cannot be used with --watch.");
        var uses = (await VolumeRemovalCommands.UsesAsync(session, isMeasured: true, ct)).Where(u => u.Bytes >= 0).ToLookup(u => u.Name, u => u.Bytes);
        return volume => volume with { Bytes = uses.Contains(volume.Name) ? uses[volume.Name].Sum() : null };
    }

    private static Option<bool> SizeOption() => new("--size", "-s") { Description = "Show sizes. Docker has to read all files in the volumes for this, which can take minutes" };

    private static Command CreateInspect(SharedArguments parts)
    {
        var (volumes, size) = (SharedArguments.Several(parts.Volume()), SizeOption());
        return new Command("inspect", "Show details of one or more volumes").With(volumes, size).Inspects(parts)
            .Does(parts, (session, ct) => session.Get(size) ? InspectSizesAsync(session, session.Get(volumes), ct) : session.InspectAsync("volumes", session.Get(volumes), () => Listing(isMeasured: false), ApiJsonContext.Default.VolumeItem, ct));
    }
}

/// <summary><c>gantry network …</c></summary>
internal static class NetworkCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("network", "Manage networks").With(CreateLs(parts), CreateInspect(parts), NetworkStatusCommands.CreateMesh(parts), NetworkStatusCommands.CreateCheck(parts), NetworkDnsExportCommand.Create(parts));

    private static ListCommandDefinition<NetworkItem> Listing() => new(
        new TableDefinition<NetworkItem>(
            ApiJsonContext.Default.NetworkItem,
            network => network.Name,
            network => network.Name,
            [
                new("NAME", (network, _) => network.Name),
                new("DRIVER", (network, _) => network.Driver),
                new("STACK", (network, _) => network.Stack ?? ""),
                new("SUBNETS", (network, _) => string.Join(", ", network.Subnets.Values)),
                new("PROBLEM", (network, _) => network.Problems.Values.FirstOrDefault() ?? ""),
            ],
            new Dictionary<string, FilterKeyDefinition<NetworkItem>>
            {
                ["name"] = new(network => [network.Name]),
                ["driver"] = new(network => [network.Driver]),
                ["stack"] = new(network => [network.Stack ?? ""]),
            }),
        ApiJsonContext.Default.ListResponseNetworkItem,
        ApiJsonContext.Default.WatchEventNetworkItem);

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.List("List networks").Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Of("networks"), Listing, ct));
    }

    private static Command CreateInspect(SharedArguments parts)
    {
        var networks = SharedArguments.Several(parts.Network());
        return new Command("inspect", "Show details of one or more networks").With(networks).Inspects(parts)
            .Does(parts, (session, ct) => session.InspectAsync("networks", session.Get(networks), Listing, ApiJsonContext.Default.NetworkItem, ct));
    }
}

/// <summary><c>gantry volume backup</c> and <c>gantry volume restore</c></summary>
internal static class VolumeBackupCommands
{
    public static Command CreateBackup(SharedArguments parts)
    {
        var (volume, file) = (parts.Volume(), FileOf("File to write, s3://BUCKET/KEY, or - for standard output (default: VOLUME.tar)"));
        var endpoint = EndpointOption();
        var node = parts.OfNode("Node to read the volume from (default: the one with the current data)");
        var pause = new Option<bool>("--pause") { Description = "Pause the containers that use the volume during the backup" };
        var command = new Command("backup", "Save the content of a volume as a tar file with a checksum. Files that are written during the backup may be incomplete; use --pause to prevent this. "
            + "To back up a database, stop it first or use its own dump command");
        return command.With(volume, file, node, pause, endpoint, parts.Common.Silent).Does(parts, async (session, ct) =>
        {
            var name = session.Get(volume);
            var place = new BackupLocation(session.Get(file) ?? $"{name}.tar", session.Get(endpoint), session.Environment);
            await place.WriteAsync(to => new VolumeBackupClient(session.Api).BackUpAsync(name, session.Get(node), session.Get(pause), to, ct), ct);
            if (!session.Get(parts.Common.Silent))
                session.Printer.Note($"Saved volume {name} to {place}.");
            return ExitCode.Ok;
        });
    }

    public static Command CreateRestore(SharedArguments parts)
    {
        var (volume, file) = (parts.Volume(), FileOf("Backup to read: a file, s3://BUCKET/KEY, or - for standard input (default: VOLUME.tar)"));
        var endpoint = EndpointOption();
        var node = parts.OfNode("Node to write the volume to (default: the one with the current data). On another node, the result is a stale copy that no service uses");
        var use = new Option<bool>("--use") { Description = "Make the restored copy the current one, like 'gantry volume use'" };
        var force = new Option<bool>("--force") { Description = "Stop the services that use the volume, and start them again after the restore" };
        var command = new Command("restore", "Replace the content of a volume with a backup. If the backup is damaged, nothing is changed");
        return command.With(volume, file, node, endpoint, force, use, parts.Common.Yes, parts.Common.Silent).Does(parts, async (session, ct) =>
        {
            var name = session.Get(volume);
            var place = new BackupLocation(session.Get(file) ?? $"{name}.tar", session.Get(endpoint), session.Environment);
            await using var from = await place.OpenAsync(ct);
            if (!session.Get(parts.Common.Yes) && !await ConfirmationPrompt.OfAsync(session, preview: null, $"Replace all data in volume {name}{(session.Get(node) is { } on ? $" on node {on}" : "")}?", ct))
                return ExitCode.Error;
            var result = await new VolumeBackupClient(session.Api).RestoreAsync(name, session.Get(node), session.Get(force), from, ct);
            if (result.Warning is { } warning)
                session.Printer.Warning(warning);
            if (session.Get(use))
                await VolumeHomeCommands.UseAsync(session, name, result.Node ?? "", ct);
            if (session.Get(use) || session.Get(force))
                await new VolumeServiceMonitor(session, name, result.Node ?? "").WaitAsync(ct);
            if (!session.Get(parts.Common.Silent))
                session.Printer.Note(DescribeRestore(name, result, session.Get(use)));
            return ExitCode.Ok;
        });
    }

    private static string DescribeRestore(string volume, VolumeOperationResult result, bool isUsed) =>
        $"Restored volume {volume} on node {result.Node}."
        + (isUsed ? " This copy is now the current one."
            : result.IsStale ? $" This copy is stale: no service uses it. To make it the current one, run: gantry volume use {volume} --node {result.Node}"
            : "");

    private static Option<string?> EndpointOption() => new("--endpoint-url")
    {
        Description = "URL of the S3 server, if it is not Amazon S3 (default: AWS_ENDPOINT_URL). Set the access key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        HelpName = "URL",
    };

    private static Argument<string?> FileOf(string description) => new("FILE") { Description = description, Arity = ArgumentArity.ZeroOrOne };
}

/// <summary><c>gantry volume rm</c> and <c>gantry volume prune</c></summary>
internal static class VolumeRemovalCommands
{
    // Measuring reads all files of all volumes.
    private static readonly TimeSpan MeasuredWithin = TimeSpan.FromMinutes(10);

    public static Command CreateRm(SharedArguments parts)
    {
        var volumes = SharedArguments.Several(parts.Volume());
        var node = parts.OfNode("Only remove the copy on this node, for example a stale one (default: all copies)");
        var command = new Command("rm", "Remove one or more volumes and their data. No service may use the data") { Aliases = { "remove" } };
        return command.With(volumes, node, parts.Common.Yes, parts.Common.DryRun).Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(volumes), async name =>
        {
            // The preview refuses mistyped and used ones before the question.
            var preview = await RemoveAsync(session, name, session.Get(node), isDryRun: true, ct);
            return await RemoveAllAsync(session, [preview], session.Get(node), ct);
        }, ct));
    }

    public static Command CreatePrune(SharedArguments parts)
    {
        var command = new Command("prune", "Remove all unused volumes of stacks that no longer exist, and their data");
        return command.With(parts.Common.Yes, parts.Common.DryRun).Does(parts, async (session, ct) =>
        {
            var used = (await UsesAsync(session, isMeasured: false, ct)).Where(u => u.Containers > 0).Select(u => u.Name).ToHashSet();
            var list = await session.Api.GetAsync(ApiPathBuilder.Of("volumes"), ApiJsonContext.Default.ListResponseVolumeItem, ct);
            var unused = list.Items.Where(v => v.Kept && !used.Contains(v.Name)).ToList();
            if (unused.Count > 0)
                return await RemoveAllAsync(session, unused, node: null, ct);
            session.Printer.Note("Nothing to remove: every volume belongs to a stack or is used by a container.");
            return ExitCode.Ok;
        });
    }

    /// <summary>Asks all nodes for the use of their volumes, and says which did not answer.</summary>
    /// <param name="isMeasured">With sizes.</param>
    public static async Task<IReadOnlyList<VolumeDiskUsage>> UsesAsync(CommandContext session, bool isMeasured, CancellationToken ct)
    {
        var uses = await session.Api.GetAsync(ApiPathBuilder.With(ApiPathBuilder.Of("volume-uses"), ("size", ApiPathBuilder.Flag(isMeasured))), ApiJsonContext.Default.VolumeDiskUsageResponse, MeasuredWithin, ct);
        if (uses.Missing.Count > 0)
            session.Printer.Warning($"No response from {string.Join(", ", uses.Missing)}: volumes on these nodes are not included.");
        return uses.Items;
    }

    private static async Task<int> RemoveAllAsync(CommandContext session, List<VolumeItem> volumes, string? node, CancellationToken ct)
    {
        var texts = volumes.Select(v => $"{v.Name} from {string.Join(", ", v.Nodes.Union(v.StaleNodes))}").ToList();
        if (session.IsDryRun)
        {
            texts.ForEach(t => session.Printer.Line($"Would remove volume {t}."));
            return ExitCode.Ok;
        }

        var question = volumes.Count == 1 ? $"Remove volume {texts[0]} and its data?" : $"Remove {volumes.Count} volumes and their data: {string.Join("; ", texts)}?";
        if (!session.Get(session.Common.Yes) && !await ConfirmationPrompt.OfAsync(session, preview: null, question, ct))
            return ExitCode.Error;
        return await PerObjectCommandRunner.DoAsync(session, [.. volumes.Select(v => v.Name)], async name =>
        {
            var removed = await RemoveAsync(session, name, node, isDryRun: false, ct);
            session.Printer.Line($"Removed volume {name} from {string.Join(", ", removed.Nodes)}.");
            return ExitCode.Ok;
        }, ct);
    }

    private static Task<VolumeItem> RemoveAsync(CommandContext session, string volume, string? node, bool isDryRun, CancellationToken ct) => session.Api.CallAsync(
        ApiRequest.Delete(ApiPathBuilder.With(ApiPathBuilder.Of("volumes", volume), ("node", node), ("dryRun", ApiPathBuilder.Flag(isDryRun)))), ApiJsonContext.Default.VolumeItem, ct);
}
