using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Provisioning;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;
using Gantry.Model.Volumes;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary><c>gantry volume …</c></summary>
internal static class VolumeCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("volume", "Manage volumes").With(
            VolumeCreateCommand.Create(shared),
            CreateLs(shared),
            CreateInspect(shared),
            VolumeBackupCommands.CreateBackup(shared),
            VolumeBackupCommands.CreateRestore(shared),
            VolumeMoveCommand.Create(shared),
            VolumeHomeCommands.CreateUse(shared),
            VolumeHomeCommands.CreateReset(shared),
            new ResourceCommands(shared, ResourceKind.Volume).CreateRepair(),
            VolumeRemovalCommands.CreateRm(shared),
            VolumeRemovalCommands.CreatePrune(shared)
        );

    /// <param name="isMeasured">Whether to include sizes.</param>
    private static TableDefinition<VolumeItem> DefineTable(bool isMeasured) =>
        new(
            ApiJsonContext.Default.VolumeItem,
            volume => volume.Name,
            volume => volume.Name,
            [
                new("NAME", (volume, _) => volume.Name),
                new("DRIVER", (volume, _) => volume.Driver),
                new("STACK", (volume, _) => volume.Stack ?? ""),
                .. isMeasured
                    ?
                    [
                        new ListTableColumn<VolumeItem>("SIZE", (volume, _) =>
                            volume.Bytes is { } bytes ? ByteSizeFormatter.Format(bytes) : "-"
                        ),
                    ]
                    : Array.Empty<ListTableColumn<VolumeItem>>(),
                new("NODES", (volume, cell) => FormatNodes(volume, cell.Now)),
                new("USED BY", (volume, _) => string.Join(", ", volume.UsedBy)),
                new("BACKUP", (volume, cell) => volume.BackedUpAt is { } at ? AgeFormatter.FormatAgo(cell.Now, at)
                    : volume.DumpedAt is { } dumpedAt ? $"dump only, {AgeFormatter.FormatAgo(cell.Now, dumpedAt)}"
                    : volume.LacksBackup ? "none"
                    : "-"),
            ],
            new Dictionary<string, FilterKeyDefinition<VolumeItem>>
            {
                ["label"] = new(volume => LabelFormatter.GetFilterValues(volume.Labels)),
                ["name"] = new(volume => [volume.Name]),
                ["driver"] = new(volume => [volume.Driver]),
                ["stack"] = new(volume => [volume.Stack ?? ""]),
                ["node"] = new(volume => [.. volume.Nodes, .. volume.Copies.Select(copy => copy.Node)]),
            }
        )
        {
            SubRows = volume => volume.Copies.Select(ToRow),
        };

    // The row of a copy is an item with that one copy, and without a driver.
    private static VolumeItem ToRow(VolumeCopyItem copy) =>
        new($" \\_ {copy.Name}", Stack: null, Driver: "", External: false, [], [])
        {
            Copies = [copy],
            Bytes = copy.Bytes,
        };

    private static string FormatCopy(VolumeCopyItem copy, DateTimeOffset now)
    {
        List<string> notes = [copy.Kind.ToString().ToLowerInvariant()];
        if (copy is { Kind: DataCopyKind.Standby, At: { } syncedAt })
            notes.Add($"{AgeFormatter.FormatShort(now - syncedAt)} old");
        return $"{copy.Node} ({string.Join(", ", notes.Concat(copy.Describe()))})";
    }

    private static string FormatNodes(VolumeItem volume, DateTimeOffset now)
    {
        if (volume is { Driver: "", Copies: [var copy] })
            return FormatCopy(copy, now);
        var nodes = string.Join(", ", volume.Nodes);
        return volume.SharedOn is { } server ? $"{server} (shared)"
            : volume.Move is { Message: null } move ? $"{nodes}; moving to {move.To}"
            : volume.Problem is not null ? $"{nodes}; unusable, see inspect".TrimStart(';', ' ')
            : nodes;
    }

    private static Command CreateLs(SharedArguments shared)
    {
        var command = SharedArguments.CreateListCommand("List volumes").WithListOptions(shared, canWatch: true);
        var size = command.Declare(CreateSizeOption());
        var isShared = command.AddFlag("--shared", "List the shared volumes, with the state of their exports");
        return command.WithAction(shared, (context, ct) => context.Get(size) && context.Get(isShared)
                ? throw CliException.CreateUsageError("--size cannot be used with --shared.")
            : context.Get(size) ? ListSizesAsync(context, ct)
            : context.Get(isShared) ? ResourceCommands.ListAsync(context, ResourceKind.Volume, ct)
            : context.ListAsync(VolumeApi.List, () => DefineTable(isMeasured: false), ct));
    }

    private static async Task<int> ListSizesAsync(CommandContext context, CancellationToken ct)
    {
        var table = DefineTable(isMeasured: true);
        var listPrinter = context.CreateListPrinter(table);
        var withSize = await MeasureAsync(context, ct);
        var list = await context.Api.CallAsync(VolumeApi.List, ct);
        listPrinter.Print(list with { Items = [.. list.Items.Select(withSize)] });
        return ExitCode.Ok;
    }

    private static async Task<int> InspectSizesAsync(
        CommandContext context,
        IReadOnlyList<string> names,
        CancellationToken ct
    )
    {
        var listPrinter = context.CreateListPrinter(DefineTable(isMeasured: true), new OutputFormat.Json());
        var withSize = await MeasureAsync(context, ct);
        return await PerObjectCommandRunner.RunAsync(
            context,
            names,
            async name =>
            {
                listPrinter.PrintOne(withSize(await context.Api.CallAsync(VolumeApi.Get.Bind(name), ct)));
                return ExitCode.Ok;
            },
            ct
        );
    }

    /// <returns>Adds the size on all nodes to a volume.</returns>
    private static async Task<Func<VolumeItem, VolumeItem>> MeasureAsync(CommandContext context, CancellationToken ct)
    {
        if (context.Get(context.Common.Watch))
            throw CliException.CreateUsageError("--size measures the volumes once and cannot be used with --watch.");
        var uses = (await VolumeRemovalCommands.ReadUsageAsync(context, isMeasured: true, ct))
            .Items.Where(u => u.Bytes >= 0)
            .ToLookup(u => u.Name, u => u.Bytes);
        return volume => volume with { Bytes = uses.Contains(volume.Name) ? uses[volume.Name].Sum() : null };
    }

    private static Option<bool> CreateSizeOption() =>
        new("--size", "-s")
        {
            Description = "Show sizes. Docker has to read all files in the volumes for this, which can take minutes",
        };

    private static Command CreateInspect(SharedArguments shared)
    {
        var (volumes, size) = (SharedArguments.ToVariadic(shared.CreateVolumeArgument()), CreateSizeOption());
        return new Command("inspect", "Show details of one or more volumes")
            .With(volumes, size)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.Get(size)
                    ? InspectSizesAsync(context, context.Get(volumes), ct)
                    : context.InspectAsync(
                        VolumeApi.Get,
                        VolumeApi.List,
                        context.Get(volumes),
                        () => DefineTable(isMeasured: false),
                        ct
                    )
            );
    }
}
