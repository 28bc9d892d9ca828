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
        var stack = SharedArguments.Optional(parts.Stack(), "Only show deployments of this stack");
        return SharedArguments.List("List deployments").With(stack).Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Of("deployments"), ("stack", session.Get(stack))),
            Listing,
            ct));
    }

    private static ListCommandDefinition<Model.Deployments.Deployment> Listing() =>
        new(DeploymentTableDefinition.Create(), ApiJsonContext.Default.ListResponseDeployment, ApiJsonContext.Default.WatchEventDeployment);

    private static Command CreateInspect(SharedArguments parts)
    {
        var deployments = SharedArguments.Several(parts.Deployment());
        return new Command("inspect", "Show details of one or more deployments").With(deployments).Inspects(parts)
            .Does(parts, (session, ct) => session.InspectAsync(
                "deployments",
                session.Get(deployments),
                Listing,
                ApiJsonContext.Default.Deployment,
                ct));
    }

    private static Command CreateAction(SharedArguments parts, string verb, string description, Func<string, string> done)
    {
        var deployment = parts.Deployment();
        return new Command(verb, description).With(deployment, parts.Common.DryRun)
            .Does(parts, async (session, ct) =>
            {
                var path = ApiPathBuilder.With(ApiPathBuilder.Of("deployments", session.Get(deployment), verb), ("dryRun", ApiPathBuilder.Flag(session.IsDryRun)));
                var changed = await session.Api.CallAsync(ApiRequest.Post(path), ApiJsonContext.Default.Deployment, ct);
                session.Printer.Line(session.IsDryRun ? $"Would {verb} deployment {changed.Id.Value.Shown} of {changed.Stack}." : $"{changed.Stack}: {done(changed.Id.Value.Shown)}");
                return ExitCode.Ok;
            });
    }

    private static Command CreateWatch(SharedArguments parts)
    {
        var deployment = parts.Deployment();
        return new Command("watch", "Follow a deployment until it finishes, and exit with the same code as 'gantry deploy'")
            .With(deployment, parts.Common.Timeout.Option, parts.Common.Progress, parts.Common.Quiet)
            .Does(parts, async (session, ct) =>
            {
                var path = ApiPathBuilder.Of("deployments", session.Get(deployment));
                var found = await session.Api.GetAsync(path, ApiJsonContext.Default.Deployment, ct);
                return await new ChangeSubmitter(session).FollowAsync(found.Id, found.Stack, ct);
            });
    }
}
