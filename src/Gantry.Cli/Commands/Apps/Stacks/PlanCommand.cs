using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry plan</c>: shows what a deploy would do, computed by the same code.</summary>
internal static class PlanCommand
{
    /// <param name="tryPlanManifest">
    /// Gets the file and whether to prune. Returns whether there are changes, or null if the file is not a manifest.
    /// </param>
    public static Command Create(
        SharedArguments shared,
        Func<CommandContext, string, bool, CancellationToken, Task<bool?>> tryPlanManifest
    )
    {
        var stack = SharedArguments.ToOptional(
            shared.CreateStackArgument(),
            "Stack name (default: `name:` in the compose file, or the directory name)"
        );
        var files = new StackFileOptions(shared.Common.Project);
        var prune = new Option<bool>("--prune")
        {
            Description =
                "Include the removal of services that are no longer in the compose file (default). Use --prune=false to plan without it. A manifest is pruned only if you pass this option",
            DefaultValueFactory = _ => true,
        };
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var resolve = ResolveImageOption.Create();
        var detailed = new Option<bool>("--detailed-exitcode")
        {
            Description = "Exit with code 3 if the deploy would change anything",
        };
        var command = new Command(
            "plan",
            "Show what a deploy would change. Lists the services and tasks that it would create, replace, update in place or remove, and on which nodes. For a manifest, show what apply would do"
        );
        files
            .AddToDeploy(command)
            .With(shared.Common.FileAnswers)
            .With(
                stack,
                files.Services,
                files.NoDependencies,
                prune,
                strict,
                resolve,
                detailed,
                shared.Common.Accept,
                shared.Common.Verbose,
                shared.Common.Output,
                shared.Common.Format,
                shared.Common.Quiet
            );
        return command.WithAction(shared, async (context, ct) =>
        {
            if (
                context.GetAll(files.Files) is [var file]
                && context.Get(stack) is null
                && !command
                    .Options.Except([files.Files, prune, detailed, shared.Common.Accept, shared.Common.Verbose])
                    .Any(context.IsGiven)
                && await tryPlanManifest(context, file, context.IsGiven(prune) && context.Get(prune), ct)
                    is { } hasChanges
            )
                return hasChanges && context.Get(detailed) ? ExitCode.PlanHasChanges : ExitCode.Ok;

            return await RunAsync(
                context,
                new DeployRequestBuilder(
                    context,
                    files,
                    context.Get(stack),
                    context.Get(prune),
                    context.Get(strict),
                    ResolveImageOption.Parse(context.Get(resolve))
                )
                {
                    Target = await new ProjectLocator(context, isChange: true) { Asks = false }.FindAsync(
                        context.Get(stack),
                        ct
                    ),
                },
                context.Get(detailed),
                ct
            );
        });
    }

    public static async Task<int> RunAsync(
        CommandContext context,
        DeployRequestBuilder requestBuilder,
        bool detailedExitCode,
        CancellationToken ct
    )
    {
        await RenamedProjectCheck.RunAsync(context, requestBuilder, isPlan: true, ct);
        var response = await GetPlanAsync(context, requestBuilder, ct);
        StackChangePlanFormatter.PrintAs(context, requestBuilder.WithUnsentImages(response));
        return detailedExitCode && !response.Plan.IsEmpty ? ExitCode.PlanHasChanges : ExitCode.Ok;
    }

    public static async Task<StackChangeResponse> GetPlanAsync(
        CommandContext context,
        DeployRequestBuilder requestBuilder,
        CancellationToken ct
    )
    {
        var (stack, request) = await requestBuilder.GatherAsync(isDryRun: true, ct);
        return await context.Api.CallAsync(context.WithAnswers(StackApi.Deploy.Bind(stack, request)).AsDryRun(), ct);
    }
}
