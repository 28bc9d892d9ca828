using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Changes;

/// <summary>The steps that all changes of a single service start with.</summary>
internal static class ServiceChangeExtensions
{
    extension(ChangeContext context)
    {
        /// <summary>Gives the services that run beside its tasks the same number of replicas.</summary>
        public void ScaleSidecars(Service host)
        {
            foreach (
                var sidecar in context
                    .Tx.State.GetServices(host.Stack)
                    .Where(s => s.Spec.Container.SidecarOf == host.Name && s.Spec.Replicas != host.Spec.Replicas)
                    .ToList()
            )
                context.Tx.Put(
                    sidecar with
                    {
                        Overrides = sidecar.Overrides with
                        {
                            Replicas = host.Spec.Replicas == sidecar.FileSpec.Replicas ? null : host.Spec.Replicas,
                        },
                        UpdatedAt = context.Now,
                    }
                );
        }

        /// <param name="change">Receives the current service; it is allowed to change.</param>
        public StackChangeOutcome ChangeService(
            ServiceId id,
            ServiceEtagPrecondition condition,
            Func<Service, StackChangeOutcome> change
        )
        {
            if (context.Tx.State.Find(id) is not { IsRemoved: false } service)
                return NotFoundErrors.CreateForService(context.Tx.State.Find(id)?.FullName ?? id.ToString());
            if (condition.Check(context.Tx.State, service) is { } stale)
                return new StackChangeOutcome.PreconditionFailed(stale);
            return change(service);
        }

        /// <summary>Records a change of the service.</summary>
        /// <param name="description">Follows the actor's name, for example <c>scaled shop_web to 3</c>.</param>
        public StackChangeOutcome RecordChange(
            Service service,
            DeploymentTrigger kind,
            string type,
            string description,
            int? replicas = null
        )
        {
            var deployment = context.Begin(kind, service, replicas);
            context.RecordDeployment(deployment, type, $"{context.Actor} {description}.");
            return new StackChangeOutcome.DeploymentStarted(service.Stack, deployment.Id);
        }
    }
}
