using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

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
            ClusterUpdateCommand.Create(shared),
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

    public static void Print(Printer printer, ClusterItem cluster)
    {
        printer.WriteLine($"cluster {cluster.Id}");
        foreach (var line in ClusterSettingTable.All.Select(setting => setting.Describe(cluster)).OfType<string>())
            printer.WriteLine(line);
        foreach (var type in cluster.Types ?? [])
            printer.WriteLine($"type {type}");
        printer.WriteLine();
        var table = new TextTable(["NODE", "RANGE", "NETWORKS", "MOST", "BLOCKED"]);
        foreach (var node in cluster.Nodes)
            table.Add([node.Node, node.Range ?? "none left", $"{node.Used}", $"{node.Total}", $"{node.Blocked}"]);
        printer.WriteTable(table);
    }
}
