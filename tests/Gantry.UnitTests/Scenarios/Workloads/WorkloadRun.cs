using Gantry.Manager.Transport;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>
/// Replaces the tasks of a workload on three nodes, and checks two rules: the service <b>serves throughout, if it can</b>, and
/// the change <b>ends</b>. What it can do follows from its traits, and not from the product's rules.
/// </summary>
internal sealed class WorkloadRun(
    ScenarioCluster cluster,
    Workload workload,
    Trigger trigger,
    Circumstance circumstance
)
{
    private const int FaultSeconds = 90;

    /// <summary>An update and its rollback may each run into the default deadline of ten minutes.</summary>
    private const int MaxSecondsToEnd = 1500;

    /// <summary>Enough for a dependency and a late listener to start one after the other, twice.</summary>
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, DateTimeOffset> _downSince = [];
    private NodeId _node;
    private bool _isRefused;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string NodeName => cluster.State.Find(_node)!.Name;

    private bool IsRelease =>
        trigger is Trigger.Deploy or Trigger.FailedDeploy or Trigger.Rollback or Trigger.Restart
        || circumstance == Circumstance.Deploying;

    private bool IsDependencyDown => circumstance == Circumstance.DependencyDown && workload.Has(Traits.Dependency);

    private bool HasData => workload.Has(Traits.Volume | Traits.SidecarWithVolume);

    public static async Task RunAsync(Workload workload, Trigger trigger, Circumstance circumstance)
    {
        await using var cluster = await ScenarioCluster.StartAsync(Ct);
        await new WorkloadRun(cluster, workload, trigger, circumstance).RunAsync();
    }

    private async Task RunAsync()
    {
        await SetUpAsync();
        await CreateCircumstanceAsync();
        _node = ListTasks(cluster.State, "web")
            .Where(task => task.NodeId is not null)
            .MinBy(task => (task.Slot, task.CreatedAt))!
            .NodeId!.Value;

        // A lost node takes its tasks down, so only the end is checked.
        if (trigger != Trigger.NodeLoss)
            cluster.Seen = CheckServing;
        await TriggerAsync();
        if (IsDependencyDown || trigger == Trigger.NodeLoss)
            await DoAsync($"advance {FaultSeconds}s");
        cluster.Workers.Crashes = _ => false;

        // Data can only come back with its node.
        if (trigger == Trigger.NodeLoss && HasData)
            await DoAsync($"hear {NodeName}");
        await WaitForEndAsync(mustLeave: !_isRefused && !HasData);
    }

    private async Task SetUpAsync()
    {
        await DoAsync("nodes 3");

        // A rebalance needs tasks that are crowded on one node.
        await DoAsync("label n1 web=yes");
        if (trigger != Trigger.Rebalance)
            await LabelOtherNodesAsync();
        await DeployAsync(version: 1);
        await WaitForEndAsync();
        await LabelOtherNodesAsync();
        if (trigger != Trigger.Rollback)
            return;
        await DeployAsync(version: 2);
        await WaitForEndAsync();
    }

    private async Task LabelOtherNodesAsync()
    {
        await DoAsync("label n2 web=yes");
        await DoAsync("label n3 web=yes");
    }

    private async Task CreateCircumstanceAsync()
    {
        if (circumstance is Circumstance.JustDeployed or Circumstance.JustRolledBack)
        {
            await DeployAsync(version: 3, circumstance == Circumstance.JustRolledBack ? "crash" : null);
            await WaitUntilAsync(FindRunningChange);
            return;
        }

        if (circumstance == Circumstance.Deploying)
        {
            await DeployAsync(version: 3);
            return;
        }

        cluster.Workers.Crashes = task => IsDependencyDown && task.Service == "db";
        await DoAsync("advance 1s");
    }

    private async Task TriggerAsync()
    {
        try
        {
            await (
                trigger switch
                {
                    Trigger.Deploy => DeployAsync(version: 4),
                    Trigger.FailedDeploy => DeployAsync(version: 4, "crash"),
                    Trigger.Rollback => DoAsync("rollback shop 1"),
                    Trigger.Restart => DoAsync("restart shop_web"),
                    Trigger.Drain => DoAsync($"drain {NodeName}"),
                    Trigger.LabelChange => DoAsync($"label {NodeName} web=no"),
                    Trigger.Rebalance => DoAsync("rebalance"),
                    Trigger.NodeLoss => DoAsync($"silence {NodeName}"),
                    _ => throw new InvalidOperationException($"No such trigger: {trigger}."),
                }
            );
        }
        catch (ApiProblemException ex)
        {
            Check(
                trigger == Trigger.Drain && (HasData || IsDependencyDown),
                $"A harmless change was refused: {ex.Message}"
            );
            _isRefused = true;
        }
    }

    private void CheckServing(Snapshot state)
    {
        var serving = ListServing(state).Select(task => task.Slot).ToHashSet();
        for (var slot = 1; slot <= workload.Replicas; slot++)
        {
            if (serving.Contains(slot))
                _downSince.Remove(slot);
            else
                _downSince.TryAdd(slot, cluster.Now);
        }

        var maxDown = CanOverlap() ? 0 : 1;
        Check(_downSince.Count <= maxDown, $"Serves throughout: {_downSince.Count} slots are down.");
        foreach (var (slot, since) in _downSince)
            Check(cluster.Now - since <= MaxOutage, $"Serves throughout: slot {slot} stays down.");
    }

    /// <summary>Whether a new task can serve before the old one of its slot stops.</summary>
    private bool CanOverlap()
    {
        if (workload.Has(Traits.Volume))
            return false;

        // What listens is the sidecar, and it cannot run twice.
        if (workload.Has(Traits.ListeningSidecar) && workload.Has(Traits.SidecarWithVolume))
            return false;

        // The only replica would share its socket with its replacement.
        if (workload.Has(Traits.SharedTmpfs) && workload.Replicas == 1)
            return false;
        if (workload.Has(Traits.StartFirst))
            return true;
        var prefersStopFirst = workload.Has(Traits.StopFirst | Traits.SharedTmpfs);
        return !prefersStopFirst || (!IsRelease && workload.Replicas > 1);
    }

    private Task WaitForEndAsync(bool mustLeave = false) =>
        WaitUntilAsync(() => FindRunningChange() ?? FindUnsettledTask() ?? (mustLeave ? FindStayingTask() : null));

    private async Task WaitUntilAsync(Func<string?> findUnfinished)
    {
        for (var seconds = 0; findUnfinished() is { } unfinished; seconds++)
        {
            Check(seconds < MaxSecondsToEnd, $"Ends: {unfinished}.");
            await DoAsync("advance 1s");
        }
    }

    private string? FindRunningChange()
    {
        if (cluster.State.Deployments.Any(deployment => deployment.State == DeploymentState.Running))
            return "a deployment is running";
        return ListServing(cluster.State).Count == workload.Replicas ? null : "not every slot has one serving task";
    }

    private string? FindUnsettledTask()
    {
        var state = cluster.State;
        if (state.Services.Any(service => service.Rollout is not null))
            return "an update is under way";
        foreach (var service in state.Services)
        {
            var live = ListTasks(state, service.Name);
            if (live.Count(task => task is { IsInService: true, Move: null }) != service.WantedReplicas)
                return $"{service.Name} has not one task in service for each replica";
        }

        var nodes = ListTasks(state, "web").Where(task => task.IsInService).Select(task => task.NodeId).ToHashSet();
        var apart = ListTasks(state, "helper").Find(task => task.IsInService && !nodes.Contains(task.NodeId));
        return apart is null ? null : $"{apart.Name} is not beside web";
    }

    private string? FindStayingTask()
    {
        var mustLeave = trigger is Trigger.Drain or Trigger.LabelChange or Trigger.NodeLoss;
        var staying = ListTasks(cluster.State, "web").Find(task => task.NodeId == _node);
        return mustLeave && staying is not null ? $"{staying.Name} stays on its node" : null;
    }

    private List<ServiceTask> ListServing(Snapshot state) =>
        ListTasks(state, "web").FindAll(task => cluster.Workers.IsListening(state, task));

    private static List<ServiceTask> ListTasks(Snapshot state, string service) =>
        [.. state.Tasks.Where(task => task.Service == service && task.IsLive)];

    private Task<string> DeployAsync(int version, string? image = null) =>
        cluster.RunAsync("deploy shop", workload.ToCompose(version, image), Ct);

    private Task<string> DoAsync(string command) => cluster.RunAsync(command, "", Ct);

    private void Check(bool holds, string violation)
    {
        if (!holds)
            Assert.Fail($"{violation}\n{cluster.FormatTasks()}");
    }
}
