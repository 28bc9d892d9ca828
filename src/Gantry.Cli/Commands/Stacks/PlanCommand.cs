using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Deployments;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Stacks;

/// <summary><c>gantry plan</c>: shows what a deploy would do, computed by the same code.</summary>
internal static class PlanCommand
{
    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.ToOptional(parts.CreateStackArgument(), "Stack name (default: `name:` in the compose file, or the directory name)");
        var files = new StackFileOptions();
        var prune = new Option<bool>("--prune")
        {
            Description = "Include the removal of services that are no longer in the compose file (default). Use --prune=false to plan without it",
            DefaultValueFactory = _ => true,
        };
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var resolve = ResolveImageOption.Create();
        var detailed = new Option<bool>("--detailed-exitcode") { Description = "Exit with code 3 if the deploy would change anything" };
        var command = new Command("plan", "Show which services and tasks a deploy would create, replace, update in place or remove, and on which nodes");
        files.AddTo(command).With(stack, prune, strict, resolve, detailed, parts.Common.Output, parts.Common.Format, parts.Common.Quiet);
        return command.WithAction(parts, (session, ct) => RunAsync(
            session,
            new DeployRequestBuilder(session, files, session.Get(stack), session.Get(prune), session.Get(strict), ResolveImageOption.Parse(session.Get(resolve))),
            session.Get(detailed),
            ct));
    }

    public static async Task<int> RunAsync(CommandContext session, DeployRequestBuilder intent, bool detailedExitCode, CancellationToken ct)
    {
        var (stack, request) = await intent.GatherAsync(isDryRun: true, ct);
        var answer = await session.Api.CallAsync(
            ApiRequest.Put(ApiPathBuilder.With(ApiPathBuilder.Build("stacks", stack), ("dryRun", "true")), request, ApiJsonContext.Default.DeployRequest),
            ApiJsonContext.Default.StackChangeResponse,
            ct);
        StackChangePlanFormatter.PrintAs(session, intent.WithUnsentImages(answer));
        return detailedExitCode && !answer.Plan.IsEmpty ? ExitCode.PlanHasChanges : ExitCode.Ok;
    }
}
