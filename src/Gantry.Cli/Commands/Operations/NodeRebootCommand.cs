using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Operations;

/// <summary><c>gantry node reboot</c></summary>
internal static class NodeRebootCommand
{
    public static Command Create(SharedArguments shared)
    {
        var node = shared.CreateNodeArgument();
        var force = new Option<bool>("--force")
        {
            Description = "Reboot even if services stop meanwhile, because their volumes are on the node",
        };
        return new Command("reboot", "Drain a node, reboot its machine, and make it available again. It needs systemd")
            .With(node, force, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = NodeApi.Reboot.Bind(
                    await NodeNameResolver.ResolveAsync(context, context.Get(node), ct),
                    new RebootRequest(context.Get(force))
                );
                if (context.IsDryRun)
                    await context.PrintEffectsAsync(request, ct);
                else
                    await new OperationMonitor(context, (await context.Api.CallAsync(request, ct)).Batch).FollowAsync(
                        ct
                    );
                return ExitCode.Ok;
            });
    }
}
