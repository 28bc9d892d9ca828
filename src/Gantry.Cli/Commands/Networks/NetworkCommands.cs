using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Networks;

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
