using Gantry.Manager.Changes;
using Gantry.Manager.Orchestration.Schedule;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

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

    public ValueTask<JobRun> RunAsync(
        ServiceId id,
        OneOffCommandRequest request,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
                tx.State.Find(id) is { } service
                && call.Caller.CheckPrivilegedUse(StackHostPrivilegeDetector.Detect(tx.State, service)) is { } forbidden
                    ? throw ApiProblemFactory.CreateForbidden(forbidden.Reason)
                    : Apply(new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids), id, request, condition),
            call.IsDryRun,
            ct
        );

    /// <summary>
    /// Whether the service is an idle container that waits for commands from a client, which may disconnect without
    /// notice.
    /// </summary>
    public static bool IsOpen(Service service) =>
        service.OneOffOf is not null && service.Container.Command?.SequenceEqual(SleepCommand) == true;

    internal static JobRun Apply(
        ChangeContext context,
        ServiceId id,
        OneOffCommandRequest request,
        ServiceEtagPrecondition condition
    )
    {
        var tx = context.Tx;
        if (tx.State.Find(id) is not { IsRemoved: false } service)
            throw ApiProblemFactory.CreateNotFound("The service was removed.");
        if (condition.Check(tx.State, service) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (FindProblem(service, request) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var run = Start(
            context,
            service,
            own => BuildSpec(service, $"{service.Name}-run-{own.Value.Shown}", request),
            request
        );
        context.RecordEvent(EventType.JobRequested, $"{context.Actor} requested {run.Name}.", run.Stack, run.Service);
        return run with { Notice = request.Slot is null ? DescribeDefaultSlot(service) : null };
    }

    /// <summary>Creates a job that runs once, with the image of a service.</summary>
    /// <param name="request">Null unless a user runs a command.</param>
    public static JobRun Start(
        ChangeContext context,
        Service service,
        Func<ServiceId, ServiceSpec> buildSpec,
        OneOffCommandRequest? request
    )
    {
        var (tx, own) = (context.Tx, context.Ids.CreateServiceId());
        var created = tx.PutRevised(
            new Service(own, service.Stack, buildSpec(own), ServiceOverrides.None, 0, context.Now, context.Now)
            {
                OneOffOf = service.Name,
                OneOffSlot = request?.Slot,
                AwaitsClient = request?.AwaitsClient is true,
            },
            context.Now
        );

        // The exact image that the service runs, also if its tag has moved since.
        if (
            tx.State.FindRevision(service.Id, service.Revision) is { } from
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
        return run;
    }

    private static string? FindProblem(Service service, OneOffCommandRequest request)
    {
        if (service.IsStopped)
            return $"Service '{service.FullName}' is stopped. Start it with 'gantry stack start {service.Stack}'.";
        var slots = service.Spec.Mode.IsGlobal ? 0 : Math.Max(service.FileSpec.Replicas, service.Spec.Replicas);
        if (request.Slot < 1 || request.Slot > slots)
            return $"Service '{service.FullName}' has no replica {request.Slot}. List its tasks with 'gantry service ps {service.FullName}'.";
        return request.Command.Count == 0 && !request.IsOpen ? "There is no command to run." : null;
    }

    private static string? DescribeDefaultSlot(Service service) =>
        VolumePlacementRules.HasPerSlotRules(service, service.Container)
        && Math.Max(service.FileSpec.Replicas, service.Spec.Replicas) > 1
            ? $"The command gets the named volumes of {service.FullName}.1. For all volumes of a replica, run it in {service.FullName}.N."
            : null;

    private static List<Mount> GetSlotMounts(Service service, int slot) =>
        [
            .. service
                .GetAnonymousPaths(service.Container)
                .Select(path => new Mount(
                    MountType.Volume,
                    AnonymousVolume.GetNameTemplate(service.FullName, path),
                    path
                ))
                .UnionBy(service.Container.Mounts, mount => mount.Target.TrimEnd('/'))
                .Select(mount =>
                    mount is { Type: MountType.Volume, Source: { } name }
                        ? mount with
                        {
                            Source = VolumeNameTemplate.Expand(name, slot, node: null),
                        }
                        : mount
                ),
        ];

    private static ServiceSpec BuildSpec(Service service, string name, OneOffCommandRequest request)
    {
        var spec = service.Spec;
        var container = service.Container with
        {
            Command = request.IsOpen ? SleepCommand : request.Command,
            HealthCheck = new HealthCheck(["NONE"]),
            Mounts = request.Slot is { } slot ? GetSlotMounts(service, slot) : service.Container.Mounts,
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
