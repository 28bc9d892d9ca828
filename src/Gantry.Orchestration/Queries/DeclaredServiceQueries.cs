using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>
/// Finds the services that an operation must respect. A deploy is accepted before its services are created. Pure.
/// </summary>
internal static class DeclaredServiceQueries
{
    extension(Snapshot state)
    {
        /// <summary>
        /// Returns the full names of the matching services in deploys that have not been applied yet.
        /// </summary>
        public IEnumerable<string> FindPendingServices(Func<ServiceSpec, bool> matches) =>
            from stack in state.Stacks
            where !stack.IsRemoved && stack.AppliedRevision != stack.Revision
            from spec in state.FindStackRevision(stack.Name, stack.Revision)?.Services ?? []
            where matches(spec)
            select $"{stack.Name}_{spec.Name}";

        /// <summary>Returns the networks of all services, and of the containers that still exist.</summary>
        public HashSet<string> GetUsedNetworks()
        {
            var running =
                from service in state.Services
                from number in state
                    .GetTasks(service.Id)
                    .Where(t => !t.Observed.IsContainerGone)
                    .Select(t => t.Revision)
                    .Distinct()
                select state.FindRevision(service.Id, number)?.Container;
            return
            [
                .. running
                    .OfType<ContainerSpec>()
                    .Concat(state.Services.Select(s => s.Container))
                    .SelectMany(c => c.Networks)
                    .Select(n => n.Network),
            ];
        }

        /// <summary>Whether another service waits for this one to complete successfully.</summary>
        public bool IsAwaited(Service job) =>
            state
                .GetServices(job.Stack)
                .Any(s =>
                    !s.IsRemoved
                    && s.Spec.DependsOn.Any(d =>
                        d.Service == job.Name && d.Condition == DependencyCondition.CompletedSuccessfully
                    )
                );

        public bool HasBackups(string stack) => state.GetAll<VolumeBackup>().Any(backup => backup.Stack == stack);

        /// <summary>Returns the services that use the network of this one.</summary>
        public IEnumerable<Service> GetNetworkSidecars(Service service) =>
            state
                .GetServices(service.Stack)
                .Where(other => !other.IsRemoved && other.Spec.Container.Namespaces?.NetworkService == service.Name);

        /// <summary>
        /// Returns the port that a new task must listen on; null if there is none. A health check usually makes that wait needless,
        /// but it says nothing about a port of a sidecar.
        /// </summary>
        public int? FindMainPort(Service service)
        {
            var routed = service.AwaitsSuccessors
                ? service.FileSpec with
                {
                    Ingress = service.GetRoutesInUse(),
                }
                : service.FileSpec;
            if (routed.FindMainPort() is { } main)
                return main;
            return state.ListSidecarPorts(service) is [var first, ..] ? first : null;
        }

        /// <summary>Returns the published TCP ports of a service with sidecars, which open them at different times.</summary>
        public List<int> ListSidecarPorts(Service service)
        {
            var published = service.FileSpec.Ports.Where(port => port.Protocol == "tcp").Select(port => port.Target);
            return published.Any() && state.GetNetworkSidecars(service).Any() ? [.. published.Distinct()] : [];
        }

        /// <summary>Returns the full names of the matching services that exist or are about to, in order.</summary>
        public List<string> FindDeclaredServices(Func<ServiceSpec, bool> matches) =>
            [
                .. state
                    .Services.Where(service => !service.IsRemoved && matches(service.Spec))
                    .Select(service => service.FullName)
                    .Union(state.FindPendingServices(matches))
                    .Order(StringComparer.Ordinal),
            ];
    }
}
