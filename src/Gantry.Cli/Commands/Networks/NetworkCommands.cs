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

    private static ListCommandDefinition<NetworkItem> DefineList() => new(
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
        return SharedArguments.CreateListCommand("List networks").WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Build("networks"), DefineList, ct));
    }

    private static Command CreateInspect(SharedArguments parts)
    {
        var networks = SharedArguments.ToVariadic(parts.CreateNetworkArgument());
        return new Command("inspect", "Show details of one or more networks").With(networks).WithInspectOptions(parts)
            .WithAction(parts, (session, ct) => session.InspectAsync("networks", session.Get(networks), DefineList, ApiJsonContext.Default.NetworkItem, ct));
    }
}
