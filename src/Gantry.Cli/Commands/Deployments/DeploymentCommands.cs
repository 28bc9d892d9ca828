using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Deployments;

/// <summary><c>gantry deployment …</c></summary>
internal static class DeploymentCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("deployment", "List and control deployments. Every change of a stack or service creates one, for example a deploy, update, scaling or restart").With(CreateLs(parts), CreateInspect(parts), CreateWatch(parts),
            CreateAction(parts, "pause", "Pause a deployment, so that no more tasks are replaced", id => $"Paused. Resume it with: gantry deployment resume {id}"),
            CreateAction(parts, "resume", "Resume a paused deployment", id => $"The deployment continues. Follow it with: gantry deployment watch {id}"),
            CreateAction(parts, "promote", "Promote a canary: let the deployment continue with its next step", id => $"The deployment continues. Follow it with: gantry deployment watch {id}"),
            CreateAction(parts, "abort", "Abort a deployment and restore the previous version", id => $"Restoring the previous version. Follow it with: gantry deployment watch {id}"));

    private static Command CreateLs(SharedArguments parts)
    {
        var stack = SharedArguments.ToOptional(parts.CreateStackArgument(), "Only show deployments of this stack");
        return SharedArguments.CreateListCommand("List deployments").With(stack).WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Build("deployments"), ("stack", session.Get(stack))),
            DefineList,
            ct));
    }

    private static ListCommandDefinition<Model.Deployments.Deployment> DefineList() =>
        new(DeploymentTableDefinition.Create(), ApiJsonContext.Default.ListResponseDeployment, ApiJsonContext.Default.WatchEventDeployment);

    private static Command CreateInspect(SharedArguments parts)
    {
        var deployments = SharedArguments.ToVariadic(parts.CreateDeploymentArgument());
        return new Command("inspect", "Show details of one or more deployments").With(deployments).WithInspectOptions(parts)
            .WithAction(parts, (session, ct) => session.InspectAsync(
                "deployments",
                session.Get(deployments),
                DefineList,
                ApiJsonContext.Default.Deployment,
                ct));
    }

    private static Command CreateAction(SharedArguments parts, string verb, string description, Func<string, string> done)
    {
        var deployment = parts.CreateDeploymentArgument();
        return new Command(verb, description).With(deployment, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var path = ApiPathBuilder.With(ApiPathBuilder.Build("deployments", session.Get(deployment), verb), ("dryRun", ApiPathBuilder.FormatFlag(session.IsDryRun)));
                var changed = await session.Api.CallAsync(ApiRequest.Post(path), ApiJsonContext.Default.Deployment, ct);
                session.Printer.WriteLine(session.IsDryRun ? $"Would {verb} deployment {changed.Id.Value.Shown} of {changed.Stack}." : $"{changed.Stack}: {done(changed.Id.Value.Shown)}");
                return ExitCode.Ok;
            });
    }

    private static Command CreateWatch(SharedArguments parts)
    {
        var deployment = parts.CreateDeploymentArgument();
        return new Command("watch", "Follow a deployment until it finishes, and exit with the same code as 'gantry deploy'")
            .With(deployment, parts.Common.Timeout.Option, parts.Common.Progress, parts.Common.Quiet)
            .WithAction(parts, async (session, ct) =>
            {
                var path = ApiPathBuilder.Build("deployments", session.Get(deployment));
                var found = await session.Api.GetAsync(path, ApiJsonContext.Default.Deployment, ct);
                return await new ChangeSubmitter(session).FollowAsync(found.Id, found.Stack, ct);
            });
    }
}
