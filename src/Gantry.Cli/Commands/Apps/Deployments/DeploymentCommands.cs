using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary><c>gantry deployment …</c></summary>
internal static class DeploymentCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command(
            "deployment",
            "List and control deployments. Every change of a stack or service creates one, for example a deploy, update, scaling or restart"
        ).With(
            CreateLs(shared),
            CreateInspect(shared),
            CreateWatch(shared),
            CreateAction(shared, RolloutAction.Pause, "Pause a deployment, so that no more tasks are replaced", id =>
                $"Paused. Resume it with: gantry deployment resume {id}"
            ),
            CreateAction(shared, RolloutAction.Resume, "Resume a paused deployment", id =>
                $"The deployment continues. Follow it with: gantry deployment watch {id}"
            ),
            CreateAction(
                shared,
                RolloutAction.Promote,
                "Promote a canary: let the deployment continue with its next step",
                id => $"The deployment continues. Follow it with: gantry deployment watch {id}"
            ),
            CreateAction(shared, RolloutAction.Abort, "Abort a deployment and restore the previous version", id =>
                $"Restoring the previous version. Follow it with: gantry deployment watch {id}"
            )
        );

    private static Command CreateLs(SharedArguments shared)
    {
        var stack = SharedArguments.ToOptional(shared.CreateStackArgument(), "Only show deployments of this stack");
        return SharedArguments
            .CreateListCommand("List deployments")
            .With(stack)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(
                    DeploymentApi.List.WithQuery("stack", context.Get(stack)),
                    DeploymentTableDefinition.Create,
                    ct
                )
            );
    }

    private static Command CreateInspect(SharedArguments shared)
    {
        var deployments = SharedArguments.ToVariadic(shared.CreateDeploymentArgument());
        return new Command("inspect", "Show details of one or more deployments")
            .With(deployments)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(
                    DeploymentApi.Get,
                    DeploymentApi.List,
                    context.Get(deployments),
                    DeploymentTableDefinition.Create,
                    ct
                )
            );
    }

    private static Command CreateAction(
        SharedArguments shared,
        RolloutAction action,
        string description,
        Func<string, string> done
    )
    {
        var verb = action.ToString().ToLowerInvariant();
        var deployment = shared.CreateDeploymentArgument();
        return new Command(verb, description)
            .With(deployment, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var changed = await ChangeEffects.SendAsync(
                    context,
                    DeploymentApi.Control(action).Bind(context.Get(deployment)),
                    ct
                );
                context.Printer.WriteLine(
                    context.IsDryRun
                        ? $"Would {verb} deployment {changed.Id.Value.Shown} of {changed.Stack}."
                        : $"{changed.Stack}: {done(changed.Id.Value.Shown)}"
                );
                return ExitCode.Ok;
            });
    }

    private static Command CreateWatch(SharedArguments shared)
    {
        var deployment = shared.CreateDeploymentArgument();
        return new Command(
            "watch",
            "Follow a deployment until it finishes, and exit with the same code as 'gantry deploy'"
        )
            .With(deployment, shared.Common.Timeout.Option, shared.Common.Progress, shared.Common.Quiet)
            .WithAction(shared, async (context, ct) =>
            {
                var request = DeploymentApi.Get.Bind(context.Get(deployment));
                var found = await context.Api.CallAsync(request, ct);
                return await new ChangeSubmitter(context).FollowAsync(found.Id, found.Stack, ct);
            });
    }
}
