using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Compares what Gantry shows and sends with what the engines run.</summary>
internal sealed class ClusterChecker(TestCluster cluster, Workload workload, AlertReceiver alerts)
{
    /// <returns>Null if no manager leads.</returns>
    public async Task<TestNode?> FindLeaderAsync()
    {
        foreach (var node in cluster.Nodes.Where(node => node.IsRunningManager))
        {
            if (
                await cluster.TryRunAsync("cluster status -o json", node) is { ExitCode: ExitCode.Ok, Out: var json }
                && JsonSerializer
                    .Deserialize(json, ApiJsonContext.Default.ClusterStatus)!
                    .Managers.FirstOrDefault(manager => manager.Role == ManagerItem.Leader)
                    is { } leader
            )
                return cluster[leader.Node];
        }

        return null;
    }

    /// <summary>Lets all timeouts pass with the present faults. Then nothing that is broken may look well, or be unreported.</summary>
    public async Task CheckTruthAsync()
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(100));
        if (await FindLeaderAsync() is not { } leader)
            return;
        if (leader.IsDiskFull)
        {
            await CheckFullStoreAsync(leader);
            return;
        }

        foreach (var node in (await cluster.GetAsync<ListResponse<NodeItem>>("node ls", leader)).Items)
            CheckNode(node, leader);
        foreach (
            var service in (await cluster.GetAsync<ListResponse<ServiceItem>>("service ls", leader)).Items.Where(
                service => service.Name == "app"
            )
        )
            CheckService(service);
    }

    /// <summary>Call it when all faults have ended, and the commands that conditions name have run.</summary>
    /// <param name="versions">By stack, the last version whose deploy was acknowledged, if no later command may have changed it.</param>
    public async Task CheckConvergenceAsync(Dictionary<string, string> versions)
    {
        var services = await cluster.ListAsync<ServiceItem>("service ls");
        foreach (var service in services.Where(service => service.Name == "app"))
        {
            var running = cluster.RunningContainers(service.FullName);
            workload.Check(
                running.Count == service.Spec.Replicas,
                $"Convergence: {service.FullName} has {running.Count} containers"
            );
        }

        foreach (var (stack, version) in versions)
            workload.Check(
                cluster
                    .RunningContainers($"{stack}_app")
                    .Select(container => container.GetVariable("V"))
                    .Distinct()
                    .SequenceEqual([version]),
                $"Durability: {stack} does not run version {version}"
            );
        foreach (var container in cluster.RunningContainers())
            workload.Check(
                services.Any(service => service.FullName == container.Service),
                $"Convergence: {container} is left over"
            );
        foreach (var node in cluster.Nodes.Take(Step.Nodes))
            workload.Check(
                node.GetBackends(8080)
                    .Select(backend => backend?.Id)
                    .Order()
                    .SequenceEqual(cluster.RunningContainers("web_app").Select(container => container.Id).Order()),
                $"Convergence: {node} has wrong backends"
            );

        // A manager that is demoted, set back or restarted on a full disk cannot resolve its own alert.
        foreach (
            var messages in alerts
                .Messages.Where(message =>
                    message.Alert.Kind is not (ConditionType.QuorumLost or ConditionType.StoreUnwritable)
                )
                .GroupBy(message => message.Alert.GetKey())
        )
            workload.Check(
                messages.Chunk(2).All(pair => pair is [{ IsResolved: false }, { IsResolved: true }]),
                $"Convergence: {messages.Key} was not notified once and resolved once"
            );
    }

    /// <summary>What could run safely on a living node does run.</summary>
    /// <param name="before">The containers whose slots must be filled.</param>
    public void CheckAvailability(IEnumerable<TestContainer> before)
    {
        foreach (var container in before)
            workload.Check(
                cluster.RunningContainers(container.Service).Exists(other => other.Slot == container.Slot),
                $"Availability: nothing runs in the place of {container}"
            );
    }

    // The stored state is out of date, so these two must say so.
    private async Task CheckFullStoreAsync(TestNode leader)
    {
        var conditions = await cluster.GetAsync<ListResponse<Condition>>("conditions", leader);
        workload.Check(
            conditions.Items.Any(condition => condition.Type == ConditionType.StoreUnwritable),
            $"Truth: {leader} cannot save changes, and there is no condition"
        );
        workload.Check(
            alerts.Open.Exists(alert => alert.Kind == ConditionType.StoreUnwritable),
            $"Truth: nobody was told that {leader} cannot save changes"
        );
    }

    private void CheckNode(NodeItem node, TestNode leader)
    {
        var works =
            cluster[node.Name] is { IsRunning: true, Engine.Gate.IsDown: false } machine
            && cluster.Nodes.Any(manager =>
                manager.IsRunningManager
                && cluster.Network.CanReach(machine.Address, manager.Address)
                && cluster.Network.CanReach(manager.Address, leader.Address)
            );
        workload.Check(works == (node.State == NodeState.Ready), $"Truth: node {node.Name} is shown as {node.State}");
        workload.Check(
            works
                || node.Availability == NodeAvailability.Drain
                || alerts.Open.Exists(alert => alert.Subject == node.Name),
            $"Truth: nobody was told that node {node.Name} is down"
        );
        if (works && cluster[node.Name].IsDiskFull)
            workload.Check(
                alerts.Open.Exists(alert => (alert.Kind, alert.Subject) == (ConditionType.DiskFilling, node.Name)),
                $"Truth: nobody was told that the disk of {node.Name} is full"
            );
    }

    private void CheckService(ServiceItem service)
    {
        var healthy = cluster.RunningContainers(service.FullName).Count(container => container.IsHealthy);
        workload.Check(
            service.InService <= healthy,
            $"Truth: {service.FullName} shows {service.InService} replicas, and has {healthy}"
        );
        if (healthy >= service.Spec.Replicas || service.State == "removing")
            return;
        workload.Check(
            service.Conditions.Count > 0,
            $"Truth: {service.FullName} has {healthy} replicas, and no condition"
        );
        workload.Check(
            service.State == "updating" || alerts.Open.Exists(alert => alert.Stacks.Contains(service.Stack)),
            $"Truth: nobody was told that {service.FullName} has {healthy} replicas"
        );
    }
}
