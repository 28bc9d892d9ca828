using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Networks;

/// <summary><c>gantry network …</c></summary>
internal static class NetworkCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("network", "Manage networks").With(
            NetworkChangeCommands.CreateCreate(shared),
            CreateLs(shared),
            CreateInspect(shared),
            NetworkChangeCommands.CreateRm(shared, CreateNetworksArgument(shared)),
            NetworkStatusCommands.CreateMesh(shared),
            NetworkStatusCommands.CreateCheck(shared),
            NetworkDnsExportCommand.Create(shared)
        );

    private static TableDefinition<NetworkItem> DefineTable() =>
        new(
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
                ["label"] = new(network => LabelFormatter.GetFilterValues(network.Labels)),
                ["name"] = new(network => [network.Name]),
                ["driver"] = new(network => [network.Driver]),
                ["stack"] = new(network => [network.Stack ?? ""]),
            }
        );

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List networks")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(NetworkApi.List, DefineTable, ct));
    }

    private static Argument<string[]> CreateNetworksArgument(SharedArguments shared) =>
        SharedArguments.ToVariadic(
            shared.CreateNameArgument(
                "NETWORK",
                "Full name of the network, for example shop_default",
                new CompletionSource(NetworkApi.List)
            )
        );

    private static Command CreateInspect(SharedArguments shared)
    {
        var networks = CreateNetworksArgument(shared);
        return new Command("inspect", "Show details of one or more networks")
            .With(networks)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(NetworkApi.Get, NetworkApi.List, context.Get(networks), DefineTable, ct)
            );
    }
}
