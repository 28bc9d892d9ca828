using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Tasks;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.Cli.Commands.Jobs;

/// <summary><c>gantry job …</c></summary>
internal static class JobCommands
{
    public static Command Create(SharedArguments parts) => new Command("job", "Manage jobs: services that run to completion").With(
        CreateLs(parts),
        CreateRun(parts, "run", "Start a new run of a job, and wait until it has finished"),
        LogsCommand.CreateOfJob(parts),
        CreateHistory(parts),
        CreateCancel(parts));

    /// <summary>The command that starts a run now: <c>job run</c>, and <c>cron trigger</c>.</summary>
    public static Command CreateRun(SharedArguments parts, string name, string description)
    {
        var service = parts.CreateServiceArgument();
        return new Command(name, description).With(service, parts.Common.Detach, parts.Common.Timeout.Option, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var run = await session.Api.CallAsync(ApiRequest.Post(session.BuildChangePath("services", session.Get(service), "runs")), ApiJsonContext.Default.JobRun, ct);
                if (session.IsDryRun)
                {
                    session.Printer.WriteLine($"Would start {run.Name}.");
                    return ExitCode.Ok;
                }

                session.Printer.WriteLine($"{run.Name} requested.");
                return session.Get(session.Common.Detach) ? ExitCode.Ok : await new JobRunMonitor(session).FollowAsync(run, ct);
            });
    }

    public static Command CreateHistory(SharedArguments parts)
    {
        var service = parts.CreateServiceArgument();
        return new Command("history", "List the runs of a job").With(service).WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Build("services", session.Get(service), "runs"),
            () => new ListCommandDefinition<JobRun>(JobRunTableDefinition.Create(), ApiJsonContext.Default.ListResponseJobRun, ApiJsonContext.Default.WatchEventJobRun),
            ct));
    }

    private static Command CreateLs(SharedArguments parts)
    {
        var stack = parts.CreateStackFilter("Only show jobs of this stack");
        return SharedArguments.CreateListCommand("List jobs").With(stack).WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Build("jobs"), ("stack", session.Get(stack))),
            () => new ListCommandDefinition<JobItem>(JobTableDefinition.Create(), ApiJsonContext.Default.ListResponseJobItem, ApiJsonContext.Default.WatchEventJobItem),
            ct));
    }

    private static Command CreateCancel(SharedArguments parts)
    {
        var services = SharedArguments.ToVariadic(parts.CreateServiceArgument());
        var run = new Option<int?>("--run") { Description = "Only cancel the run with this number", HelpName = "N" };
        return new Command("cancel", "Cancel the unfinished runs of one or more jobs").With(services, run, parts.Common.DryRun)
            .WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(services), async service =>
            {
                var request = new CancelJobRunsRequest(session.Get(run));
                var job = await session.Api.CallAsync(ApiRequest.Post(session.BuildChangePath("services", service, "runs", "cancel"), request, ApiJsonContext.Default.CancelJobRunsRequest), ApiJsonContext.Default.JobItem, ct);
                session.Printer.WriteLine(session.IsDryRun ? $"Would cancel runs of {job.FullName}." : job.FullName);
                return ExitCode.Ok;
            }, ct));
    }
}
