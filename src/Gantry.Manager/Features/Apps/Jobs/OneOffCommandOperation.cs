using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Schedule;

namespace Gantry.Manager.Features.Apps.Jobs;

/// <summary>
/// Runs a command once in a new container with a service's image, environment, secrets, volumes and networks. The
/// container has none of the service's DNS names and ports, so it gets no traffic. It runs as a separate job, which is
/// removed an hour after it ends.
/// </summary>
internal sealed class OneOffCommandOperation(ControlOperationExecutor executor)
{
    /// <returns>With dangers, nothing was started.</returns>
    public async ValueTask<(JobRun Run, IReadOnlyList<Danger> Dangers)> RunAsync(
        ServiceId id,
        OneOffCommandRequest request,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var report = await executor.RunAsync(context => Apply(context, id, request, condition, call.Caller), call, ct);
        ChangeResponseMapper.ThrowIfRefused(report);
        return (((StackChangeOutcome.CommandStarted)report.Outcome).Run, report.Outcome.Dangers);
    }

    /// <summary>Whether the service is a command that would wait for ever if its client were gone.</summary>
    public static bool IsInteractive(Service service) =>
        service is { AwaitsClient: true, Container: { StdinOpen: true } or { Tty: true } };

    /// <summary>Starts the command of a user.</summary>
    /// <param name="service">It need not be stored.</param>
    /// <param name="suspects">The dangers that the caller has found.</param>
    public static StackChangeOutcome StartCommand(
        ChangeContext context,
        Service service,
        OneOffCommandRequest request,
        IEnumerable<SuspectedDanger> suspects
    )
    {
        if (context.Tx.State.FindStack(service.Stack) is { IsStopped: true })
            throw ApiProblemFactory
                .CreateRefused($"Service '{service.FullName}' is stopped.")
                .WithNextStep(NextSteps.StartStack(service.Stack, isPreparation: true));
        if ((FindProblem(service, request) ?? Validate(request)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var run = Start(
            context,
            service,
            own => BuildSpec(service, $"{service.Name}-run-{own.Value.Shown}", request),
            request
        );
        context.RecordEvent(EventType.JobRequested, $"{context.Actor} requested {run.Name}.", run.Stack, run.Service);

        var command = context.Tx.State.Find(run.ServiceId)!;
        return new StackChangeOutcome.CommandStarted(
            run with
            {
                Notice = request.Slot is null ? DescribeDefaultSlot(service) : null,
            },
            [
                .. suspects,
                .. SecondWriterFinder.FindForCommand(DeclaredStack.Read(context.Tx.State, service.Stack), command),
            ]
        );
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

    private static StackChangeOutcome Apply(
        ChangeContext context,
        ServiceId id,
        OneOffCommandRequest request,
        ServiceEtagPrecondition condition,
        Caller caller
    )
    {
        var state = context.Tx.State;
        if (state.Find(id) is not { IsRemoved: false } service)
            return new StackChangeOutcome.NotFound("The service was removed.");
        if (
            caller.CheckPrivilegedUse(
                StackHostPrivilegeDetector.Detect(
                    state,
                    service.Stack,
                    service.Name,
                    request.ApplyTo(service.Container)
                )
            ) is
            { } forbidden
        )
            return forbidden;
        return condition.Check(state, service) is { } conflict
            ? new StackChangeOutcome.PreconditionFailed(conflict)
            : StartCommand(context, service, request, suspects: []);
    }

    private static string? Validate(OneOffCommandRequest request)
    {
        if ((request.IsOpen || request.Tty) && !request.AwaitsClient)
            return "isOpen and tty need awaitsClient. If 'gantry run' has sent this, upgrade it.";
        if (request.Command.Concat(request.Entrypoint ?? []).Contains(null))
            return "command and entrypoint must not contain null.";
        return
            request.Environment?.Any(variable =>
                variable is { Key: "" } or { Value: null } || variable.Key.Contains('=')
            )
                is true
            ? "Each variable needs a name without '=', and a value."
            : null;
    }

    private static string? FindProblem(Service service, OneOffCommandRequest request)
    {
        var slots = service.Spec.Mode.IsGlobal ? 0 : Math.Max(service.FileSpec.Replicas, service.Spec.Replicas);
        if (request.Slot < 1 || request.Slot > slots)
            return $"Service '{service.FullName}' has no replica {request.Slot}. List its tasks with 'gantry service ps {service.FullName}'.";
        return request is { Command: [], Entrypoint: [] } ? "There is no command to run." : null;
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

    /// <summary>Returns the job that runs the command.</summary>
    public static ServiceSpec BuildSpec(Service service, string name, OneOffCommandRequest request)
    {
        var spec = service.Spec;
        var container = request.ApplyTo(service.Container) with
        {
            HealthCheck = new HealthCheck(["NONE"]),
            Mounts = request.Slot is { } slot ? GetSlotMounts(service, slot) : service.Container.Mounts,
            Probes = [],
            PreStart = [],
            HostPorts = [],
            Hostname = null,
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
        return new ServiceSpec(name, container, ServiceMode.ReplicatedJob)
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
