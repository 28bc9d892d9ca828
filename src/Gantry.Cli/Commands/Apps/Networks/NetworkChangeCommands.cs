using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Networks;

/// <summary><c>gantry network create</c> and <c>rm</c>.</summary>
internal static class NetworkChangeCommands
{
    public static Command CreateCreate(SharedArguments shared)
    {
        var command = new Command("create", "Create a network that services and stacks can share");
        var name = command.AddArgument("NETWORK", "Name of the network");
        var driver = command.AddText(
            "--driver",
            "DRIVER",
            "overlay (default) or bridge. Both mean one network over all nodes",
            "-d"
        );
        var subnet = command.AddText("--subnet", "CIDR", "IPv4 range (default: a free one)");
        var isInternal = command.AddFlag("--internal", "Give containers no access to outside networks");
        var attachable = command.AddFlag("--attachable", "Let containers that Gantry does not manage join");
        var labels = command.Declare(LabelOption.Create());
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new CreateNetworkRequest(
                    context.Get(name),
                    context.Get(driver) ?? "overlay",
                    context.Get(subnet),
                    context.Get(isInternal),
                    context.Get(attachable),
                    LabelOption.Parse(context.GetAll(labels))
                );
                await context.Api.SendAsync(NetworkApi.Create.Bind(request).AsDryRun(context.IsDryRun), ct);
                context.Printer.WriteLine(context.IsDryRun ? $"Would create network {request.Name}." : request.Name);
                return ExitCode.Ok;
            });
    }

    public static Command CreateRm(SharedArguments shared, Argument<string[]> networks)
    {
        var command = new Command("rm", "Remove one or more networks that 'gantry network create' has created")
        {
            Aliases = { "remove" },
        };
        return command
            .With(networks, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(networks),
                    async name =>
                    {
                        await context.ChangeAsync(NetworkApi.Remove.Bind(name), ct);
                        context.Printer.WriteLine(context.IsDryRun ? $"Would remove network {name}." : name);
                        if (context.IsDryRun)
                            await ChangeEffects.PrintAsync(context, NetworkApi.Remove.Bind(name), ct);
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
