using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Networks;

/// <summary><c>gantry network mesh</c> and <c>check</c>: query every node for its current network status.</summary>
internal static class NetworkStatusCommands
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(30);

    public static Command CreateMesh(SharedArguments shared) =>
        new Command("mesh", "Show the network connections between nodes")
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var status = await FetchStatusAsync(context, service: null, ct);
                context.PrintDocument(
                    format,
                    status,
                    "mesh",
                    static () => ApiJsonContext.Default.ClusterNetworkStatus,
                    s => Print(context, s)
                );
                return ExitCode.Ok;
            });

    public static Command CreateCheck(SharedArguments shared)
    {
        var service = SharedArguments.ToOptional(shared.CreateServiceArgument(), "Only check this service");
        return new Command(
            "check",
            "Check on every node that DNS names, virtual IPs and the ingress point to the running containers, and report problems"
        )
            .With(service, shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var name = context.Get(service) is { } specified
                    ? (await context.Api.CallAsync(ServiceApi.Get.Bind(specified), ct)).FullName
                    : null;
                var status = await FetchStatusAsync(context, name, ct);
                context.PrintDocument(
                    format,
                    status,
                    "check",
                    static () => ApiJsonContext.Default.ClusterNetworkStatus,
                    s =>
                    {
                        foreach (var finding in s.Findings)
                            context.Printer.WriteLine(finding.Text);
                        if (s.Findings.Count == 0)
                            context.Printer.WriteLine(
                                $"{name ?? "All services"}: DNS names and virtual IPs point to the running replicas on {DescribeCheckedNodes(s)}."
                            );
                    }
                );
                return status.Findings.Count > 0 ? ExitCode.Error
                    : status.Missing.Count > 0 ? ExitCode.Partial
                    : ExitCode.Ok;
            });

        static string DescribeCheckedNodes(ClusterNetworkStatus status) =>
            (status.Nodes.Count, status.Missing.Count) switch
            {
                (1, 0) => "the node",
                (var all, 0) => $"all {all} nodes",
                var (answered, missing) => $"{answered} of {answered + missing} nodes",
            };
    }

    /// <param name="service">The service's full name, or null for all services.</param>
    public static async Task<ClusterNetworkStatus> FetchStatusAsync(
        CommandContext context,
        string? service,
        CancellationToken ct
    )
    {
        var status = await context.Api.CallAsync(NetworkApi.GetStatus.WithQuery("service", service), QueryTimeout, ct);
        if (status.Missing.Count > 0)
            context.Printer.WriteWarning($"No response from {string.Join(", ", status.Missing)}.");
        return status;
    }

    private static void Print(CommandContext context, ClusterNetworkStatus status)
    {
        var table = new TextTable(["NODE", "PEER", "ENDPOINT", "HANDSHAKE", "RECEIVED", "SENT", "ROUND TRIP", "MTU"]);
        foreach (var node in status.Nodes)
        {
            foreach (var peer in node.Peers)
            {
                table.Add([
                    node.Node,
                    peer.Node,
                    peer.Endpoint ?? "unencrypted",
                    peer.LastHandshake is { } timestamp
                        ? AgeFormatter.FormatAgo(context.Time.GetUtcNow(), timestamp)
                        : "-",
                    ByteSizeFormatter.Format(peer.ReceivedBytes),
                    ByteSizeFormatter.Format(peer.SentBytes),
                    peer.RoundTripMilliseconds is { } milliseconds
                        ? string.Create(CultureInfo.InvariantCulture, $"{milliseconds:0.0} ms")
                        : "no answer",
                    peer.DropsLargePackets ? $"{peer.Mtu} (too large)" : $"{peer.Mtu}",
                ]);
            }
        }

        if (status.Nodes.All(n => n.Peers.Count == 0))
            context.Printer.WriteLine("No node is connected to other nodes.");
        else
            context.Printer.WriteTable(table);
        foreach (var finding in status.Findings.Where(f => f.Service is null))
            context.Printer.WriteWarning(finding.Text);
    }
}
