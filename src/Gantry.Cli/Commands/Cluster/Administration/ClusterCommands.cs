using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry cluster …</c></summary>
internal static class ClusterCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("cluster", "Create a cluster, and manage its settings and backups").With(
            ClusterStatusCommand.Create(shared),
            ManagerCommands.CreateTransferLeader(shared),
            ManagerCommands.CreateRecover(shared),
            CreateInspect(shared),
            CreateUpdate(shared),
            ClusterUpgradeCommand.Create(shared),
            ConfirmRestoreCommand.Create(shared),
            ResumeCopyCommand.Create(shared)
        );

    private static Command CreateInspect(SharedArguments shared) =>
        new Command("inspect", "Show the cluster settings and the usage of the address pool")
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var cluster = await context.Api.CallAsync(ClusterApi.Get, ct);
                context.PrintDocument(
                    format,
                    cluster,
                    cluster.Id,
                    static () => ApiJsonContext.Default.ClusterItem,
                    c => Print(context.Printer, c)
                );
                return ExitCode.Ok;
            });

    private static Command CreateUpdate(SharedArguments shared)
    {
        var strategy = new Option<string?>("--strategy")
        {
            Description =
                "Scheduling strategy for services that do not set one: spread (evenly over the nodes), binpack (fill one node before the next), roundrobin (nodes in turn) or epvm (lowest combined cost of CPU and memory)",
            HelpName = "WHICH",
            CompletionSources = { "spread", "binpack", "roundrobin", "epvm" },
        };
        var addressPool = new Option<string?>("--address-pool")
        {
            Description =
                "IPv4 address pool for container networks. Each node gets a /18 subnet from it. Refused while networks use the current pool",
            HelpName = "CIDR",
        };
        var heartbeat = CreateDurationOption(
            "--heartbeat",
            "Interval between worker heartbeats, 100ms to 1m (default 1s)"
        );
        var suspectAfter = CreateDurationOption(
            "--suspect-after",
            "Stop sending new traffic to a node after this time without a heartbeat; at least two heartbeat intervals (default 3s)"
        );
        var downAfter = CreateDurationOption(
            "--down-after",
            "Replace the tasks of a node after this time without a heartbeat (default 8s)"
        );
        var restartGrace = CreateDurationOption(
            "--restart-grace",
            "Time for nodes to reconnect after a manager restart before their tasks are replaced (default 15s)"
        );
        var rebalance = new Option<string?>("--rebalance")
        {
            Description =
                "When to move running tasks to less busy nodes. manual (default): only with 'gantry rebalance'; auto: also automatically, a few at a time, while the cluster is stable",
            HelpName = "WHO",
            CompletionSources = { "auto", "manual" },
        };
        var mesh = new Option<string?>("--mesh")
        {
            Description =
                "wireguard (default): encrypt traffic between containers on different nodes; off: do not encrypt it. Only use off if all nodes are in the same trusted network",
            HelpName = "HOW",
            CompletionSources = { "wireguard", "off" },
        };
        var meshMtu = new Option<int?>("--mesh-mtu")
        {
            Description =
                "Limit the size of packets inside the WireGuard mesh, 1024 to 1420 (default 0: use the largest size that passes)",
            HelpName = "BYTES",
        };
        var lifetime = CreateDurationOption(
            "--node-certificate-life",
            "Validity of new node certificates, 1h to 825d (default 90d). They are renewed after two thirds of this time"
        );
        var imageRate = new Option<int?>("--image-rate")
        {
            Description =
                "Limit the bandwidth of all image transfers between nodes together, in Mbit/s (default 0: no limit). Also applies to transfers in progress",
            HelpName = "MBITS",
        };
        var registrySize = new Option<string?>("--registry-size")
        {
            Description =
                "Limit the disk space of the cluster's registry on each manager, for example 50g (default 0: no limit)",
            HelpName = "SIZE",
        };
        var builderImage = new Option<string?>("--builder-image")
        {
            Description =
                $"Docker-in-Docker image that builds the commits of git sources (default {ClusterBuild.DefaultBuilderImage})",
            HelpName = "IMAGE",
        };
        var buildMemory = new Option<string?>("--build-memory")
        {
            Description =
                "Memory limit of such a build, for example 4g (default 0: three quarters of what is free on the node, and at most half of all)",
            HelpName = "SIZE",
        };
        var nonRoot = new Option<bool?>("--run-as-non-root")
        {
            Description =
                "Require the role operator or an allow rule to run containers and commands as root (default false). Deployers must set a numeric user and no-new-privileges",
        };
        var secretsOnDisk = new Option<bool?>("--secrets-on-disk")
        {
            Description =
                "Let nodes save the secrets and TLS keys that they use, unencrypted, so that they can serve after a boot without a manager (default false)",
        };
        var name = new Option<string?>("--name")
        {
            Description = "Name of the cluster in notifications (default: its ID)",
            HelpName = "NAME",
        };
        var typeAdd = new Option<string[]>("--type-add")
        {
            Description = "Define a type for 'gantry service create --type', for example db=2,8g",
            HelpName = "NAME=CPUS,MEMORY",
        };
        var accept = new Option<string[]>("--accept")
        {
            Description = "Stop showing a risk in the status: local-backups or no-alerts; can be repeated",
            HelpName = "RISK",
        };
        var typeRemove = new Option<string[]>("--type-rm") { Description = "Remove a type", HelpName = "NAME" };
        return new Command(
            "update",
            "Update cluster settings. Running tasks are not moved, except with --rebalance auto"
        )
            .With(
                name,
                strategy,
                addressPool,
                heartbeat,
                suspectAfter,
                downAfter,
                restartGrace,
                rebalance,
                mesh,
                meshMtu,
                lifetime,
                imageRate,
                registrySize,
                builderImage,
                buildMemory,
                nonRoot,
                secretsOnDisk,
                typeAdd,
                typeRemove,
                accept,
                shared.Common.DryRun
            )
            .WithAction(shared, async (context, ct) =>
            {
                var request = new ClusterUpdateRequest(
                    ParseStrategy(context.Get(strategy)),
                    context.Get(addressPool),
                    GetDuration(context, heartbeat),
                    GetDuration(context, suspectAfter),
                    GetDuration(context, downAfter),
                    GetDuration(context, restartGrace),
                    ParseRebalanceMode(context.Get(rebalance)),
                    GetDuration(context, lifetime),
                    ParseMeshMode(context.Get(mesh)),
                    context.Get(imageRate),
                    context.Get(nonRoot),
                    context.IsGiven(typeAdd) ? [.. context.GetAll(typeAdd).Select(ParseType)] : null,
                    context.IsGiven(typeRemove) ? context.GetAll(typeRemove) : null,
                    GetSize(context, registrySize),
                    context.Get(name),
                    context.Get(secretsOnDisk),
                    context.Get(meshMtu),
                    context.Get(builderImage),
                    GetSize(context, buildMemory),
                    context.IsGiven(accept) ? context.GetAll(accept) : null
                );
                if (request == new ClusterUpdateRequest())
                    throw CliException.CreateUsageError(
                        "No changes given.",
                        "Run gantry cluster update --help to see the options."
                    );
                Print(context.Printer, await context.ChangeAsync(ClusterApi.Update.Bind(request), ct));
                return ExitCode.Ok;
            });
    }

    private static long? GetSize(CommandContext context, Option<string?> option) =>
        context.Get(option) is { } text
            ? ByteSizeParser.Parse(text)
                ?? throw CliException.CreateUsageError($"{option.Name} must be a size such as 50g, but it is '{text}'.")
            : null;

    private static SchedulingStrategy? ParseStrategy(string? text)
    {
        if (text is null)
            return null;
        return SchedulingStrategyNames.All.TryGetValue(text, out var strategy)
            ? strategy
            : throw CliException.CreateUsageError($"--strategy {text}: must be spread, binpack, roundrobin or epvm.");
    }

    private static Option<string?> CreateDurationOption(string name, string description) =>
        new(name) { Description = description, HelpName = "DURATION" };

    private static TimeSpan? GetDuration(CommandContext context, Option<string?> option) =>
        context.Get(option) is { } text ? TimeOptionParser.Parse(option.Name, text) : null;

    private static RebalanceMode? ParseRebalanceMode(string? text) =>
        text switch
        {
            null => null,
            "manual" => RebalanceMode.Manual,
            "auto" => RebalanceMode.Auto,
            _ => throw CliException.CreateUsageError($"--rebalance {text}: must be manual or auto."),
        };

    private static NodeTrafficEncryptionMode? ParseMeshMode(string? text) =>
        text switch
        {
            null => null,
            "wireguard" => NodeTrafficEncryptionMode.WireGuard,
            "off" => NodeTrafficEncryptionMode.Off,
            _ => throw CliException.CreateUsageError($"--mesh {text}: must be wireguard or off."),
        };

    private static void Print(Printer printer, ClusterItem cluster)
    {
        printer.WriteLine($"cluster {cluster.Id}");
        printer.WriteLine($"strategy {cluster.Strategy.ToString().ToLowerInvariant()}");
        if (cluster.Name is { } name)
            printer.WriteLine($"name {name}");
        printer.WriteLine($"address pool {cluster.AddressPool}, room for {cluster.MostNodes} nodes");
        printer.WriteLine($"nodes: {cluster.Liveness}");
        printer.WriteLine($"rebalance {cluster.Rebalance.ToString().ToLowerInvariant()}");
        printer.WriteLine($"mesh {cluster.Mesh.ToString().ToLowerInvariant()}");
        if (cluster.MeshMtu > 0)
            printer.WriteLine($"mesh MTU at most {cluster.MeshMtu}");
        printer.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"node certificates valid for {cluster.NodeCertificateLife.TotalDays:0.##} days"
            )
        );
        PrintImageSettings(printer, cluster);
        if (cluster.RunAsNonRoot)
            printer.WriteLine("run as non-root required");
        if (cluster.SecretsOnDisk)
            printer.WriteLine("secrets on disk allowed");
        foreach (var type in cluster.Types ?? [])
            printer.WriteLine($"type {type}");
        printer.WriteLine();
        var table = new TextTable(["NODE", "RANGE", "NETWORKS", "MOST", "BLOCKED"]);
        foreach (var node in cluster.Nodes)
            table.Add([node.Node, node.Range ?? "none left", $"{node.Used}", $"{node.Total}", $"{node.Blocked}"]);
        printer.WriteTable(table);
    }

    private static void PrintImageSettings(Printer printer, ClusterItem cluster)
    {
        if (cluster.ImageRateMbits > 0)
            printer.WriteLine($"image transfers at most {cluster.ImageRateMbits} Mbit/s");
        if (cluster.RegistryMaxBytes > 0)
            printer.WriteLine($"registry size at most {ByteSizeFormatter.Format(cluster.RegistryMaxBytes)}");
        if (cluster.BuilderImage is { } builder)
            printer.WriteLine($"builder image {builder}");
        if (cluster.BuildMemoryBytes > 0)
            printer.WriteLine($"build memory {ByteSizeFormatter.Format(cluster.BuildMemoryBytes)}");
    }

    private static InstanceType ParseType(string text) =>
        text.Split('=', ',') is [var name, var cores, var memory]
        && double.TryParse(cores, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var cpus)
        && double.IsFinite(cpus)
        && ByteSizeParser.Parse(memory) is { } bytes
            ? new InstanceType(name, cpus, bytes)
            : throw CliException.CreateUsageError($"--type-add {text}: must be NAME=CPUS,MEMORY, for example db=2,8g.");
}
