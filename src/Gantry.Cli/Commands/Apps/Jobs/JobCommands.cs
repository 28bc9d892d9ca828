using System.CommandLine;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary><c>gantry job …</c></summary>
internal static class JobCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("job", "Manage jobs: services that run to completion").With(
            CreateLs(shared),
            CreateRun(shared, "run", "Start a new run of a job, and wait until it has finished"),
            LogsCommand.CreateOfJob(shared),
            CreateHistory(shared),
            CreateCancel(shared)
        );

    /// <summary>The command that starts a run now: <c>job run</c>, and <c>cron trigger</c>.</summary>
    public static Command CreateRun(SharedArguments shared, string name, string description)
    {
        var service = shared.CreateServiceArgument();
        return new Command(name, description)
            .With(service, shared.Common.Detach, shared.Common.Timeout.Option, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var run = await context.ChangeAsync(JobApi.Run.Bind(context.Get(service)), ct);
                if (context.IsDryRun)
                {
                    context.Printer.WriteLine($"Would start {run.Name}.");
                    return ExitCode.Ok;
                }

                context.Printer.WriteLine($"{run.Name} requested.");
                return context.Get(context.Common.Detach)
                    ? ExitCode.Ok
                    : await new JobRunMonitor(context).FollowAsync(run, ct);
            });
    }

    private static Command CreateHistory(SharedArguments shared)
    {
        var service = shared.CreateServiceArgument();
        return new Command("history", "List the runs of a job")
            .With(service)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(JobApi.ListRuns.Bind(context.Get(service)), JobRunTableDefinition.Create, ct)
            );
    }

    private static Command CreateLs(SharedArguments shared)
    {
        var stack = shared.CreateStackFilter("Only show jobs of this stack");
        return SharedArguments
            .CreateListCommand("List jobs")
            .With(stack)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(JobApi.List.WithQuery("stack", context.Get(stack)), JobTableDefinition.Create, ct)
            );
    }

    private static Command CreateCancel(SharedArguments shared)
    {
        var command = new Command("cancel", "Cancel the unfinished runs of one or more jobs");
        var services = command.Declare(SharedArguments.ToVariadic(shared.CreateServiceArgument()));
        var run = command.AddNumber("--run", "N", "Only cancel the run with this number");
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(services),
                    async service =>
                    {
                        var request = new CancelJobRunsRequest(context.Get(run));
                        var job = await context.ChangeAsync(JobApi.Cancel.Bind(service, request), ct);
                        context.Printer.WriteLine(
                            context.IsDryRun ? $"Would cancel runs of {job.FullName}." : job.FullName
                        );
                        if (context.IsDryRun)
                            await ChangeEffects.PrintAsync(context, JobApi.Cancel.Bind(service, request), ct);
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
