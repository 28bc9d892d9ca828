using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry up</c>: a deploy with the arguments and options of <c>docker compose up</c>.</summary>
internal static class UpCommand
{
    public static Command Create(SharedArguments shared)
    {
        var services = shared.CreateProjectServicesArgument(
            "Deploy only these services and those that they depend on (default: all)"
        );
        var files = new StackFileOptions(shared.Common.Project);
        var build = new BuildOptions();
        var pull = new Option<string?>("--pull")
        {
            Description =
                "always: use the newest image of each tag. missing (default): keep the image that runs until its name changes",
            HelpName = "POLICY",
        };
        pull.AcceptOnlyFromAmong("always", "missing");
        var recreate = new Option<bool>("--force-recreate")
        {
            Description = "Also replace the containers of services that have not changed",
        };
        var wait = new Option<bool>("--wait", "--detach", "-d")
        {
            Description = "Wait until the services run, and show no logs (always done)",
        };
        var common = shared.Common;
        return files
            .AddToDeploy(new Command("up", "Deploy the project in this folder, and wait until it runs"))
            .With(services, files.NoDependencies, pull, recreate, wait, common.RemoveOrphans, common.Accept, common.Yes)
            .With(build.All)
            .With(build.ImagesFrom)
            .With(common.FileAnswers)
            .With(common.DryRun, common.Timeout.Option, common.Progress, common.Quiet, common.Output, common.Verbose)
            .WithAction(shared, async (context, ct) =>
            {
                new ChangeSubmitter(context).CheckOptions();
                var names = context.Get(services);
                if (names is [] && context.Get(files.NoDependencies))
                    throw CliException.CreateUsageError("--no-deps needs the name of a service.");
                var resolution =
                    context.Get(pull) == "always" ? ImageTagResolutionMode.Always : ImageTagResolutionMode.Changed;
                var builder = new DeployRequestBuilder(
                    context,
                    files,
                    stack: null,
                    prune: true,
                    strict: false,
                    resolution,
                    builds: build.GetMode(context)
                )
                {
                    Target = await new ProjectLocator(context, isChange: true).FindAsync(stack: null, ct),
                    ImagesFrom = context.Get(build.ImagesFrom),
                    Selection = names is [] ? null : new ServiceSelection(names, context.Get(files.NoDependencies)),
                };
                if (context.IsDryRun)
                    return await PlanCommand.RunAsync(context, builder, detailedExitCode: false, ct);

                return context.Get(recreate) && builder.Target is { } target
                    ? await RecreateAsync(target, builder, names, ct)
                    : await DeployCommand.RunAsync(context, builder, ct);
            });
    }

    /// <summary>Deploys, and then restarts the services that ran before and that the deploy has not replaced.</summary>
    private static async Task<int> RecreateAsync(
        ProjectTarget target,
        DeployRequestBuilder builder,
        string[] names,
        CancellationToken ct
    )
    {
        var context = target.Context;
        var list = StackApi.ListServices.Bind(target.Stack);
        var before = (await context.Api.FindAsync(list, ct))?.Items ?? [];
        var exitCode = await DeployCommand.RunAsync(context, builder, ct);
        if (exitCode != ExitCode.Ok)
            return exitCode;

        var unchanged = (await context.Api.CallAsync(list, ct)).Items.Where(service =>
            (names is [] || names.Contains(service.Name))
            && before.Any(last => last.Id == service.Id && last.Revision == service.Revision && last.Running > 0)
        );
        return await PerObjectCommandRunner.RunAsync(
            context,
            ProjectCommands.ListRestartable([.. unchanged]),
            name => new ChangeSubmitter(context).RunAsync(ServiceApi.Restart.Bind(target.GetFullName(name)), ct),
            ct
        );
    }
}
