using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Collects the warnings of a deploy by kind, worst first. Pure.</summary>
internal static class DeployWarnings
{
    private const int MinManagersForFailover = 3;

    /// <summary>Returns the warnings for which a strict deploy is refused.</summary>
    public static List<WarningGroup> Find(
        DeclaredStack before,
        DeclaredStack after,
        StackSpec spec,
        PreparedStackDeployment request,
        DateTimeOffset now
    )
    {
        var state = before.State;
        return
        [
            new("cluster_copy", [.. CopyRules.FindStartWarnings(state, spec.Name)]),
            new(
                "shorter_retention",
                [.. BackupRetention.FindWarnings(state, spec, request.ApprovesRetention(state), now)]
            ),
            new("other_writer", [.. SecondWriterFinder.DescribeOtherStacks(after)]),
            new(
                "volume_switch",
                [
                    .. StorageVerdicts
                        .FindWarnings(before, after)
                        .Where(NeedsWarning)
                        .Select(StorageMessages.DescribeSwitch),
                ]
            ),
            new("foreign_data", [.. StorageSharing.FindLeftoverWarnings(state, spec)]),
            new("not_saved", [.. MountCoverage.FindWarnings(state, spec)]),
            new("route_port", [.. spec.Services.SelectMany(FindRoutesToPublishedPorts)]),
            new("ingress_port", [.. FindIngressPortWarnings(state, spec), .. FindBypassedRoutes(spec)]),
            new("open_port", [.. DescribeExposure(spec, ConditionType.PortOpen)]),
            new("standby_without_manager", [.. FindStandbyWarnings(after)]),
            new("host_folder", [.. HostFolderMessages.FindWarnings(state, spec)]),
            new("ignored_key", [.. StackEngineCompatibilityCheck.FindIgnoredKeys(state, spec)]),
            new("no_effect", [.. FindUnusedLimits(spec)]),
            new("drift", NetworkAndVolumeDriftDetector.GetWarnings(state, spec)),
            .. request.Warnings,
            new("update_order", [.. StorageSharing.FindWarnings(state, spec)]),
        ];
    }

    /// <summary>Returns what the user should know, but need not correct.</summary>
    public static List<WarningGroup> FindNotes(
        DeclaredStack before,
        DeclaredStack after,
        StackSpec spec,
        PreparedStackDeployment request,
        DateTimeOffset now
    ) =>
        [
            new("database_upgrade", [.. DescribeUpgrades(before.State, spec, request)]),
            new("plain_http", [.. DescribeExposure(spec, ConditionType.RouteUnencrypted)]),
            new("stays_on_node", [.. HostFolderMessages.FindNotes(before.State, spec)]),
            new("certificate_failed", [.. CertificateRetryDeployHook.FindWarnings(after.State, spec, now)]),
            new("update_waits", [.. DisruptionBudget.FindWarnings(before.State, spec)]),
            new("shared_by_replicas", [.. SecondWriterFinder.DescribeReplicas(after)]),
            new("registry_limit", [.. DockerHubLimitCheck.FindNotes(after, request.Logins)]),
            .. request.Notes,
        ];

    private static IEnumerable<string> DescribeExposure(StackSpec stack, string type) =>
        from condition in ExposureConditions.Derive(stack.Name, stack.Services)
        where condition.Type == type
        select $"{condition.Message} {condition.Fix}";

    private static IEnumerable<string> DescribeUpgrades(
        Snapshot state,
        StackSpec stack,
        PreparedStackDeployment request
    ) =>
        stack
            .Services.ExceptBy(request.KeptServices, service => service.Name)
            .Select(service =>
                DatabaseUpgrade.Find(state, stack.Name, service)?.Describe()
                ?? DatabaseUpgrade.DescribeAfterRemoval(state, stack.Name, service)
            )
            .OfType<string>();

    // A deploy replaces the volume of a relative mount with project files only if it has no data, or on request.
    private static bool NeedsWarning(StoragePair pair) =>
        pair.MountAtPath?.Type != MountType.Project || ProjectVolumeName.Parse(pair.Mount.Source!) is null;

    private static IEnumerable<string> FindIngressPortWarnings(Snapshot state, StackSpec stack)
    {
        foreach (var port in CrossStackReferenceFinder.FindIngressPorts(state, stack))
            yield return $"{port.Description}. Their requests will go to this stack. To share the port, give the service a route with x-gantry.ingress instead.";
    }

    private static IEnumerable<string> FindBypassedRoutes(StackSpec stack)
    {
        if (stack.Services.All(service => service.Ingress.Count == 0))
            yield break;
        foreach (var service in stack.Services)
        {
            foreach (var port in service.GetAllPorts().Where(port => port is { Protocol: "tcp", Published: 80 or 443 }))
                yield return $"Service '{service.Name}' publishes port {port.Published}, so requests to that port bypass the ingress and the routes of this stack. Remove it from 'ports', unless the ingress has other ports.";
        }
    }

    private static IEnumerable<string> FindRoutesToPublishedPorts(ServiceSpec service)
    {
        var ports = service.GetAllPorts().Where(port => port.Protocol == "tcp").ToList();
        var unknown = service.Ingress.Select(route => route.Port).Except(ports.Select(port => port.Target));
        foreach (var port in ports.IntersectBy(unknown, port => port.Published).Where(port => port.Published > 0))
            yield return $"A route of service '{service.Name}' leads to port {port.Published}, which is its port on the node. A route needs the port in the container: {port.Target}.";
    }

    private static IEnumerable<string> FindUnusedLimits(StackSpec stack)
    {
        foreach (var service in stack.Services.Where(service => service.Release?.MaxErrorRate < 1))
        {
            var ignoresFailures = service.Update?.FailureAction == UpdateFailureAction.Continue;
            if (service.Ingress.Count == 0 || ignoresFailures)
                yield return $"Service '{service.Name}': max_error_rate has no effect without a route of the ingress, or with failure_action: continue.";
        }
    }

    private static IEnumerable<string> FindStandbyWarnings(DeclaredStack stack)
    {
        if (stack.State.GetMembers().Count >= MinManagersForFailover)
            yield break;
        foreach (var service in stack.Services.Where(service => service.FileSpec.Standby is not null))
        {
            var manager = stack.State.Nodes.FirstOrDefault(node => MayHaveDataOnManager(stack.State, service, node));
            if (manager is not null)
                yield return $"The standby copy of {service.FullName} cannot take over if its data is on node {manager.Name} and that node fails, because a failover needs that manager. "
                    + "Keep the data on a worker with the constraint node.role == worker, or run three managers.";
        }
    }

    private static bool MayHaveDataOnManager(Snapshot state, Service service, Node node)
    {
        if (!node.IsManager || node.HasNoWorker)
            return false;
        var homes = state.GetUses(service).SelectMany(use => use.Volume.Homes).ToList();
        if (homes.Count > 0)
            return homes.Exists(home => home.Node == node.Id);
        return new LoadIndependentNodeRequirements(service.FileSpec.Placement).MeetsConstraints(node);
    }
}
