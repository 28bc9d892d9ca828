using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Web.Client;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of a service, a job or a task.</summary>
public static class ServiceActions
{
    public static UserAction Scale(ServiceSummary service, int replicas) =>
        new(
            "Scale",
            $"Scale {service.FullName} to {replicas}",
            $"gantry service scale {service.FullName}={replicas}",
            () => ServiceApi.Scale.Bind($"{service.Id}", new(replicas))
        )
        {
            Stack = service.Stack,
        };

    public static UserAction Restart(ServiceSummary service) =>
        Create(service.Stack, service.FullName, "Restart", "service restart", ServiceApi.Restart);

    public static UserAction RollBack(ServiceSummary service) =>
        Create(service.Stack, service.FullName, "Roll back", "service rollback", ServiceApi.RollBack);

    public static UserAction UpdateImage(ServiceSummary service, string image) =>
        new(
            "Update image",
            $"Update {service.FullName} to {image}",
            $"gantry service update --image {image:IMAGE} {service.FullName}",
            () => ServiceApi.Update.Bind(service.FullName, new(image))
        )
        {
            Stack = service.Stack,
        };

    public static UserAction RunOnce(ServiceSummary service, IReadOnlyList<string> words) =>
        new(
            "Run",
            $"Run a command in {service.FullName}",
            $"gantry run -d {service.FullName}{Arguments(words is [] ? ["COMMAND"] : words)}",
            () => JobApi.RunOnce.Bind(service.FullName, new(words))
        )
        {
            Stack = service.Stack,
        };

    public static UserAction Stop(TaskItem task) =>
        new("Stop", $"Stop {task.Name}", $"gantry task stop {task.Name}", () => TaskApi.Stop.Bind($"{task.Id}"))
        {
            Stack = task.Stack,
        };

    public static UserAction Run(JobItem job) =>
        Create(job.Stack, job.FullName, "Run now", "job run", JobApi.Run) with
        {
            Title = $"Run now: {job.FullName}",
        };

    public static UserAction SwitchSchedule(JobItem job) =>
        job.IsSuspended
            ? Create(job.Stack, job.FullName, "Resume", "cron resume", JobApi.Resume)
            : Create(job.Stack, job.FullName, "Suspend", "cron suspend", JobApi.Suspend);

    public static UserAction Cancel(string job, JobRun run) =>
        new("Cancel run", $"Cancel run {run.Number} of {job}", $"gantry job cancel {job} --run {run.Number}", () =>
            JobApi.Cancel.Bind(job, new(run.Number))
        )
        {
            Stack = run.Stack,
        };

    private static UserAction Create<T>(string stack, string service, string verb, string command, ApiRoute<T> route) =>
        new(verb, $"{verb} {service}", $"gantry {Verbatim(command)} {service}", () => route.Bind(service))
        {
            Stack = stack,
        };
}
