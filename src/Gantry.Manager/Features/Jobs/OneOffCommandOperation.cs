using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Jobs;

/// <summary>
/// Runs a command once in a new container with a service's image, environment, secrets, volumes and networks. The
/// container has none of the service's DNS names and ports, so it gets no traffic. It runs as a separate job, which is
/// removed an hour after it ends.
/// </summary>
internal sealed class OneOffCommandOperation(StateStore store, IdGenerator ids, TimeProvider time)
{
    // An open container waits for commands until it is stopped.
    private static readonly IReadOnlyList<string> SleepCommand = ["sleep", "2147483647"];

    public ValueTask<ObjectChangeOutcome<JobRun>> RunAsync(
        ServiceId id,
        OneOffCommandRequest request,
        ServiceEtagPrecondition condition,
        Caller caller,
        bool dryRun,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
                tx.State.Find(id) is { } service
                && caller.CheckPrivilegedUse(StackHostPrivilegeDetector.Detect(tx.State, service)) is { } forbidden
                    ? new ObjectChangeOutcome<JobRun>.Forbidden(forbidden.Reason)
                    : Apply(new ChangeContext(tx, caller.Actor, time.GetUtcNow(), ids), id, request, condition),
            dryRun,
            ct
        );

    /// <summary>
    /// Whether the service is an idle container that waits for commands from a client, which may disconnect without
    /// notice.
    /// </summary>
    public static bool IsOpen(Service service) =>
        service.OneOffOf is not null && service.Container.Command?.SequenceEqual(SleepCommand) == true;

    internal static ObjectChangeOutcome<JobRun> Apply(
        ChangeContext context,
        ServiceId id,
        OneOffCommandRequest request,
        ServiceEtagPrecondition condition
    )
    {
        var tx = context.Tx;
        if (tx.State.Find(id) is not { IsRemoved: false } service)
            return new ObjectChangeOutcome<JobRun>.NotFound("The service was removed.");
        if (condition.Check(tx.State, service) is { } conflict)
            return new ObjectChangeOutcome<JobRun>.PreconditionFailed(conflict);
        if (service.IsStopped)
            return new ObjectChangeOutcome<JobRun>.Rejected(
                $"Service '{service.FullName}' is stopped. Start it with 'gantry stack start {service.Stack}'."
            );
        if (request.Command.Count == 0 && !request.IsOpen)
            return new ObjectChangeOutcome<JobRun>.Rejected("There is no command to run.");

        var own = context.Ids.CreateServiceId();
        var spec = BuildSpec(service, $"{service.Name}-run-{own.Value.Shown}", request);
        var created = tx.PutRevised(
            new Service(own, service.Stack, spec, ServiceOverrides.None, 0, context.Now, context.Now)
            {
                OneOffOf = service.Name,
                AwaitsClient = request.AwaitsClient,
            },
            context.Now
        );

        // The exact image that the service runs, also if its tag has moved since.
        if (
            tx.State.FindRevision(id, service.Revision) is { } from
            && tx.State.FindRevision(own, created.Revision) is { } to
        )
            tx.Put(
                to with
                {
                    PinnedImage = from.PinnedImage,
                    ImageContent = from.ImageContent,
                    IsLocalImage = from.IsLocalImage,
                }
            );
        var run = JobRunQueries.CreateNextRun(tx.State, created, JobTrigger.Manual, context.Now) with
        {
            CreatedBy = context.Actor.Name,
        };
        tx.Put(run);
        context.RecordEvent(
            EventType.JobRequested,
            $"{context.Actor} requested {run.Name}.",
            created.Stack,
            created.Name
        );
        return new ObjectChangeOutcome<JobRun>.Succeeded(run);
    }

    private static ServiceSpec BuildSpec(Service service, string name, OneOffCommandRequest request)
    {
        var spec = service.Spec;
        var container = service.Container with
        {
            Command = request.IsOpen ? SleepCommand : request.Command,
            HealthCheck = new HealthCheck(["NONE"]),
            Probes = [],
            PreStart = [],
            HostPorts = [],
            Hostname = null,

            // A terminal would change line ends, and mix errors into the output.
            Tty = false,
            MacAddress = null,
            Networks =
            [
                .. service.Container.Networks.Select(n =>
                    n with
                    {
                        Aliases = [],
                        Ipv4Address = null,
                        Ipv6Address = null,
                        LinkLocalIps = [],
                        MacAddress = null,
                    }
                ),
            ],
        };
        return new ServiceSpec(
            name,
            request.IsOpen ? container with { Entrypoint = [] } : container,
            ServiceMode.ReplicatedJob
        )
        {
            Restart = new RestartPolicy(RestartCondition.None),
            Placement = Placement.Anywhere with
            {
                Constraints = spec.Placement.Constraints,
                Platform = spec.Placement.Platform,
            },
            ImageByName = spec.ImageByName,
            GenericResources = spec.GenericResources,
            Links = spec.Links,
        };
    }
}
