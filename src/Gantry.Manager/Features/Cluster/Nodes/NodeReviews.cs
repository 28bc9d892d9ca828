using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Sources;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Describes the changes of a node, from the state before them. Pure.</summary>
internal static class NodeReviews
{
    public static ChangeReview ForUpdate(Snapshot state, Node next, DateTimeOffset now)
    {
        var node = state.Find(next.Id) ?? next;
        var drains =
            next.Availability == NodeAvailability.Drain
            && (node.Availability, node.IsDrainForced) != (next.Availability, next.IsDrainForced);
        List<string?> risky =
        [
            .. drains ? DescribeDrain(state, node, now) : [],
            .. DescribeNewRules(state, node, next),
        ];
        List<string?> effects = [.. risky, DescribeAvailability(state, node, next), .. DescribeSettings(node, next)];
        if (effects.TrueForAll(effect => effect is null))
            return ChangeReview.Harmless($"{node.Name} has these settings already.");
        return risky.Exists(effect => effect is not null)
            ? ChangeReview.Disruptive(effects)
            : ChangeReview.Harmless(effects);
    }

    public static ChangeReview ForLoss(Snapshot state, Node node) =>
        ChangeReview.Disruptive($"{node.Name} counts as down at once.", DescribeReplacements(state, node));

    public static ChangeReview ForRemoval(Snapshot state, Node node)
    {
        var loss = RemoveNodeOperation.DescribeLoss(state, node);
        string?[] effects =
        [
            loss,
            $"{node.Name} leaves the cluster, and its certificate is revoked. To come back, the machine needs a new join token.",
            DescribeReplacements(state, node),
            loss is not null && node.State != NodeState.Ready ? OldHomeWarning.Text : null,
        ];
        return loss is null ? ChangeReview.Disruptive(effects) : ChangeReview.Destructive(node.Name, effects);
    }

    private static string? DescribeReplacements(Snapshot state, Node node) =>
        state.CountReservingTasks(node.Id) is > 0 and var tasks
            ? $"Other nodes replace its {Wording.Count(tasks, "task")}, if they can."
            : null;

    private static string?[] DescribeDrain(Snapshot state, Node node, DateTimeOffset now)
    {
        var plan = DrainPlanBuilder.Build(state, node, now);
        var outcome = DrainOutcome.Simulate(state, node, isForced: true, now);
        List<string> staying = [.. outcome.Unreplaced.Where(task => task.Stays).Select(task => task.Task.Name)];
        return
        [
            plan.Outage,
            .. plan.Volumes.Select(volume => volume.Describe()),
            plan.OtherObstacle,
            .. plan.Tasks,
            Wording.Describe(
                staying,
                "keeps running there until it can be replaced",
                "keep running there until they can be replaced"
            ),
            DescribeMoves(state, node, outcome),
            $"{node.Name} gets no new tasks until it is uncordoned.",
        ];
    }

    private static string? DescribeMoves(Snapshot state, Node node, DrainOutcome outcome)
    {
        var moving = state
            .GetTasksOnNode(node.Id)
            .Where(task => task is { IsInService: true, Run: null, Slot: > 0 })
            .Select(task => task.Name)
            .Except(outcome.Unreplaced.Select(task => task.Task.Name))
            .Order(StringComparer.Ordinal);
        return Wording.Describe([.. moving], "moves to another node", "move to other nodes");
    }

    private static string? DescribeAvailability(Snapshot state, Node node, Node next)
    {
        if (node.Availability == next.Availability || next.Availability == NodeAvailability.Drain)
            return null;
        if (next.Availability == NodeAvailability.Active)
            return $"{node.Name} can get new tasks again.";
        var tasks = state.CountReservingTasks(node.Id);
        return tasks == 0
            ? $"{node.Name} gets no new tasks."
            : $"{node.Name} keeps its {Wording.Count(tasks, "task")}, and gets no new ones.";
    }

    private static IEnumerable<string?> DescribeNewRules(Snapshot state, Node node, Node next)
    {
        if (!MayBuild(node) && MayBuild(next))
            yield return $"{node.Name} builds the images of repositories. {ClusterBuild.Consent}";
        var unfit =
            from task in state.GetTasksOnNode(node.Id)
            where task.IsLive
            let service = state.Find(task.ServiceId)
            where service is not null
            let requirements = new LoadIndependentNodeRequirements(service.Spec.Placement)
            where requirements.MeetsConstraints(node) && !requirements.MeetsConstraints(next)
            select service.FullName;
        yield return Wording.Enumerate(
            $"The constraints of these services no longer allow {next.Name}, where they run",
            [.. unfit.Distinct()]
        );
    }

    private static bool MayBuild(Node node) => node.Labels.GetValueOrDefault(ClusterBuild.NodeLabel) == "true";

    private static string?[] DescribeSettings(Node node, Node next) =>
        [
            next.Name == node.Name ? null : $"{node.Name} is renamed to {next.Name}.",
            Wording.Enumerate(
                $"{next.Name} gets these labels",
                [.. next.Labels.Except(node.Labels).Select(label => $"{label.Key}={label.Value}")]
            ),
            Wording.Enumerate($"{next.Name} loses these labels", [.. node.Labels.Keys.Except(next.Labels.Keys)]),
            next.GpuSharing == node.GpuSharing
                ? null
                : $"Up to {Wording.Count(next.GpuSharing ?? 1, "task")} can use each GPU of {next.Name}.",
            next.Clones == node.Clones ? null : $"The refused clones of {next.Name} are forgotten.",
        ];
}
