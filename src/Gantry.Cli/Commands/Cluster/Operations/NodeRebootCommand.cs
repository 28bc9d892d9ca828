using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Operations;

/// <summary><c>gantry node reboot</c></summary>
internal static class NodeRebootCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "reboot",
            "Drain a node, reboot its machine, and make it available again. It needs systemd"
        );
        var node = command.Declare(shared.CreateNodeArgument());
        var force = command.AddFlag(
            "--force",
            "Reboot even if services stop meanwhile, because their volumes are on the node"
        );
        return command
            .With(shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var operation = await ChangeEffects.SendAsync(
                    context,
                    NodeApi.Reboot.Bind(
                        await NodeNameResolver.ResolveAsync(context, context.Get(node), ct),
                        new RebootRequest(context.Get(force))
                    ),
                    ct
                );
                if (context.IsDryRun)
                    context.Printer.WriteLine($"Would reboot {operation.Node}.");
                else
                    await new OperationMonitor(context, operation.Batch).FollowAsync(ct);
                return ExitCode.Ok;
            });
    }
}
