using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Networks;

/// <summary><c>gantry network mesh</c> and <c>check</c>: they ask every node how its network is now.</summary>
internal static class NetworkStatusCommands
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(30);

    public static Command CreateMesh(SharedArguments parts) =>
        new Command("mesh", "Show the network connections between nodes").With(parts.Common.Output, parts.Common.Format).WithAction(parts, async (session, ct) =>
        {
            var form = session.GetDocumentFormat();
            var status = await FetchStatusAsync(session, service: null, ct);
            session.PrintDocument(form, status, "mesh", static () => ApiJsonContext.Default.ClusterNetworkStatus, s => Print(session, s));
            return ExitCode.Ok;
        });

    public static Command CreateCheck(SharedArguments parts)
    {
        var service = SharedArguments.ToOptional(parts.CreateServiceArgument(), "Only check this service");
        return new Command("check", "Check on every node that DNS names, virtual IPs and the ingress point to the running containers, and report problems").With(service, parts.Common.Output, parts.Common.Format).WithAction(parts, async (session, ct) =>
        {
            var form = session.GetDocumentFormat();
            var name = session.Get(service) is { } given ? (await session.Api.GetAsync(ApiPathBuilder.Build("services", given), ApiJsonContext.Default.ServiceItem, ct)).FullName : null;
            var status = await FetchStatusAsync(session, name, ct);
            session.PrintDocument(form, status, "check", static () => ApiJsonContext.Default.ClusterNetworkStatus, s =>
            {
                foreach (var finding in s.Findings)
                    session.Printer.WriteLine(finding.Text);
                if (s.Findings.Count == 0)
                    session.Printer.WriteLine($"{name ?? "All services"}: DNS names and virtual IPs point to the running replicas on {DescribeCheckedNodes(s)}.");
            });
            return status.Findings.Count > 0 ? ExitCode.Error : status.Missing.Count > 0 ? ExitCode.Partial : ExitCode.Ok;
        });

        static string DescribeCheckedNodes(ClusterNetworkStatus status) => (status.Nodes.Count, status.Missing.Count) switch
        {
            (1, 0) => "the node",
            (var all, 0) => $"all {all} nodes",
            var (answered, missing) => $"{answered} of {answered + missing} nodes",
        };
    }

    /// <param name="service">Full name; null for all.</param>
    public static async Task<ClusterNetworkStatus> FetchStatusAsync(CommandContext session, string? service, CancellationToken ct)
    {
        var status = await session.Api.GetAsync(ApiPathBuilder.With(ApiPathBuilder.Build("network-status"), ("service", service)), ApiJsonContext.Default.ClusterNetworkStatus, QueryTimeout, ct);
        if (status.Missing.Count > 0)
            session.Printer.WriteWarning($"No response from {string.Join(", ", status.Missing)}.");
        return status;
    }

    private static void Print(CommandContext session, ClusterNetworkStatus status)
    {
        var table = new TextTable(["NODE", "PEER", "ENDPOINT", "HANDSHAKE", "RECEIVED", "SENT", "ROUND TRIP", "MTU"]);
        foreach (var node in status.Nodes)
        {
            foreach (var peer in node.Peers)
            {
                table.Add(
                [
                    node.Node,
                    peer.Node,
                    peer.Endpoint ?? "unencrypted",
                    peer.LastHandshake is { } at ? AgeFormatter.FormatAgo(session.Time.GetUtcNow(), at) : "-",
                    ByteSizeFormatter.Format(peer.ReceivedBytes),
                    ByteSizeFormatter.Format(peer.SentBytes),
                    peer.RoundTripMilliseconds is { } milliseconds ? string.Create(CultureInfo.InvariantCulture, $"{milliseconds:0.0} ms") : "no answer",
                    $"{peer.Mtu}",
                ]);
            }
        }

        if (status.Nodes.All(n => n.Peers.Count == 0))
            session.Printer.WriteLine("No node is connected to other nodes.");
        else
            table.FormatLines().ToList().ForEach(session.Printer.WriteLine);
        foreach (var finding in status.Findings.Where(f => f.Service is null))
            session.Printer.WriteWarning(finding.Text);
    }
}
