using Gantry.Manager.State;
using Gantry.Manager.Volumes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Control;

/// <summary>Changes the number of replicas until the next deploy.</summary>
internal sealed class ScaleServiceOperation(ControlOperationExecutor run)
{
    public ValueTask<StackChangeReport> RunAsync(ServiceId id, int replicas, ServiceEtagPrecondition condition, Actor actor, bool dryRun, CancellationToken ct) =>
        run.RunAsync(context => Apply(context, id, replicas, condition), actor, dryRun, ct);

    internal static StackChangeOutcome Apply(ChangeContext context, ServiceId id, int replicas, ServiceEtagPrecondition condition) =>
        context.OnService(id, condition, service =>
        {
            if (Refuse(service, replicas) is { } reason)
                return new StackChangeOutcome.Rejected(reason);
            if (service.Spec.Replicas == replicas)
                return context.Unchanged(service.Stack, service.Name, $"Service '{service.FullName}' already has {replicas} replicas.");

            // The number in the file is not an override.
            int? over = replicas == service.FileSpec.Replicas ? null : replicas;
            var scaled = context.Tx.PutRevised(service with { Overrides = service.Overrides with { Replicas = over }, UpdatedAt = context.Now }, context.Now);
            context.ScaleSidecars(scaled);
            return context.MadeOf(service, DeploymentTrigger.Scale, EventType.ServiceScaled, $"scaled {service.FullName} from {service.Spec.Replicas} to {replicas}", replicas) with
            {
                Warnings = [.. StorageSharing.FindWriterWarnings(scaled, name => context.Tx.State.FindVolume(name)?.Spec)],
            };
        });

    internal static string? Refuse(Service service, int replicas)
    {
        if (service.Spec.Container.SidecarOf is { } host)
            return $"Service '{service.FullName}' shares namespaces or volumes with '{host}', so both always have the same number of replicas. Scale the other service instead: gantry service scale {service.Stack}_{host}={replicas}";
        if (service.Spec.Mode.IsGlobal)
            return $"Service '{service.FullName}' is global: it runs once on every suitable node and cannot be scaled.";
        return replicas is < 0 or > StackAdmissionChecks.MostReplicas
            ? $"Service '{service.FullName}' cannot have {replicas} replicas: use 0 to {StackAdmissionChecks.MostReplicas}."
            : null;
    }
}

/// <summary>Replaces the containers of a service with new ones of the same spec, one slot after the other.</summary>
internal sealed class RestartServiceOperation(ControlOperationExecutor run)
{
    public ValueTask<StackChangeReport> RunAsync(ServiceId id, ServiceEtagPrecondition condition, Actor actor, bool dryRun, CancellationToken ct) =>
        run.RunAsync(context => Apply(context, id, condition), actor, dryRun, ct);

    internal static StackChangeOutcome Apply(ChangeContext context, ServiceId id, ServiceEtagPrecondition condition) =>
        context.OnService(id, condition, service =>
        {
            if (service.IsStopped)
                return new StackChangeOutcome.Rejected($"Service '{service.FullName}' is stopped. Start it with 'gantry stack start {service.Stack}'.");

            var next = service with { Generation = service.Generation + 1, HaltedRevision = null, HaltReason = null, UpdatedAt = context.Now };
            context.Tx.PutRevised(next, context.Now);
            return context.MadeOf(service, DeploymentTrigger.Restart, EventType.ServiceRestarted, $"restarted {service.FullName}");
        });
}

/// <summary>Removes one service; the next deploy of a file that names it brings it back.</summary>
internal sealed class RemoveServiceOperation(ControlOperationExecutor run)
{
    public ValueTask<StackChangeReport> RunAsync(ServiceId id, ServiceEtagPrecondition condition, Actor actor, bool dryRun, CancellationToken ct) =>
        run.RunAsync(context => Apply(context, id, condition), actor, dryRun, ct);

    internal static StackChangeOutcome Apply(ChangeContext context, ServiceId id, ServiceEtagPrecondition condition) =>
        context.OnService(id, condition, service =>
        {
            context.Tx.Put(service with { IsRemoved = true, UpdatedAt = context.Now });
            return context.MadeOf(service, DeploymentTrigger.Remove, EventType.ServiceRemoving, $"removed {service.FullName}");
        });
}

/// <summary>The steps that all changes of a single service start with.</summary>
internal static class ServiceChangeExtensions
{
    extension(ChangeContext context)
    {
        /// <summary>Gives the services that run beside its tasks the same number of replicas.</summary>
        public void ScaleSidecars(Service host)
        {
            foreach (var sidecar in context.Tx.State.ServicesOf(host.Stack).Where(s => s.Spec.Container.SidecarOf == host.Name && s.Spec.Replicas != host.Spec.Replicas).ToList())
                context.Tx.Put(sidecar with { Overrides = sidecar.Overrides with { Replicas = host.Spec.Replicas == sidecar.FileSpec.Replicas ? null : host.Spec.Replicas }, UpdatedAt = context.Now });
        }

        /// <param name="change">Receives the current service; it is allowed to change.</param>
        public StackChangeOutcome OnService(ServiceId id, ServiceEtagPrecondition condition, Func<Service, StackChangeOutcome> change)
        {
            if (context.Tx.State.Find(id) is not { IsRemoved: false } service)
                return NotFoundErrors.OfService(context.Tx.State.Find(id)?.FullName ?? id.ToString());
            if (condition.Refuse(context.Tx.State, service) is { } stale)
                return new StackChangeOutcome.PreconditionFailed(stale);
            return change(service);
        }

        /// <summary>Records a change of the service.</summary>
        /// <param name="what">Follows the actor's name, for example <c>scaled shop_web to 3</c>.</param>
        public StackChangeOutcome MadeOf(Service service, DeploymentTrigger kind, string type, string what, int? replicas = null)
        {
            var deployment = context.Begin(kind, service, replicas);
            context.RecordEvent(type, $"{context.Actor} {what}.", service.Stack, service.Name);
            return new StackChangeOutcome.DeploymentStarted(service.Stack, deployment.Id);
        }
    }
}
