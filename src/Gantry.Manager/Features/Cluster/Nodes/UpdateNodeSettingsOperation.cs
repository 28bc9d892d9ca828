using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Changes a node's settings: its name, whether it accepts tasks, its labels, and the sharing of its GPUs.</summary>
internal sealed class UpdateNodeSettingsOperation(StateStore store, TimeProvider time)
{
    private const int MaxGpuSharing = 64;

    public ValueTask<Node> RunAsync(
        NodeId id,
        NodeUpdateRequest request,
        NodeEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, id, request, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static Node Apply(
        Transaction tx,
        NodeId id,
        NodeUpdateRequest request,
        NodeEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (tx.State.Find(id) is not { } node)
            throw ApiProblemFactory.CreateNotFound($"Node '{id}' no longer exists. List nodes with 'gantry node ls'.");
        if (condition.Check(node) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        CheckAvailability(tx.State, node, request, now);
        if (NodeIdentityRules.CheckRename(tx.State, node, request.Name) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var labels = MergeLabels(node, request);
        if (Validate(request, labels) is { } invalid)
            throw ApiProblemFactory.CreateRefused(invalid);

        var next = Merge(node, request);
        if (!labels.SequenceEqual(node.Labels.OrderBy(l => l.Key, StringComparer.Ordinal)))
            next = next with { Labels = labels };
        if (next == node)
            return node;

        tx.Put(next);
        var text = $"{actor} {DescribeChange(node, next)}.";
        tx.AddEvent(
            actor.CreateEvent(now, EventType.NodeUpdated, text) with
            {
                NodeId = id,
                Difference = Compare(node, next),
            }
        );
        return next;
    }

    private static Node Merge(Node node, NodeUpdateRequest request) =>
        node with
        {
            Name = request.Name ?? node.Name,
            Clones = request.ForgetClones ? null : node.Clones,
            Availability = request.Availability ?? node.Availability,
            IsDrainForced = IsDrainForced(node, request),
            GpuSharing = request.GpuSharing ?? node.GpuSharing,
        };

    private static bool IsDrainForced(Node node, NodeUpdateRequest request)
    {
        if (request.Availability is null)
            return node.IsDrainForced;
        return request.Availability == NodeAvailability.Drain && (request.Force || node.IsDrainForced);
    }

    private static string? Validate(NodeUpdateRequest request, SortedDictionary<string, string> labels)
    {
        if (request.GpuSharing is < 1 or > MaxGpuSharing)
            return $"A GPU can be shared by 1 to {MaxGpuSharing} tasks.";
        return LabelValidator.Validate("A node", labels);
    }

    private static List<string>? Compare(Node node, Node next) =>
        EventDifference.FromSettings([
            ("availability", $"{node.Availability}".ToLowerInvariant(), $"{next.Availability}".ToLowerInvariant()),
            ("GPU sharing", $"{node.GpuSharing}", $"{next.GpuSharing}"),
            .. EventDifference.PairLabels(node.Labels, next.Labels),
        ]);

    private static string DescribeChange(Node node, Node next) =>
        next.Name != node.Name ? $"renamed node {node.Name} to {next.Name}"
        : next.Availability != node.Availability
            ? $"set the availability of node {node.Name} to {next.Availability.ToString().ToLowerInvariant()}"
        : next.IsDrainForced != node.IsDrainForced ? $"forced the drain of node {node.Name}"
        : next.Clones != node.Clones ? $"cleared the refused clones of node {node.Name}"
        : next.GpuSharing != node.GpuSharing ? $"set the GPU sharing of node {node.Name} to {next.GpuSharing}"
        : $"changed the labels of node {node.Name}: {string.Join(", ", Compare(node, next) ?? [])}";

    private static void CheckAvailability(Snapshot state, Node node, NodeUpdateRequest request, DateTimeOffset now)
    {
        if (request.Availability is NodeAvailability.Unrecognized)
            throw ApiProblemFactory.CreateRefused("The availability must be active, pause or drain.");
        if (request is not { Availability: NodeAvailability.Drain, Force: false })
            return;
        var plan = DrainPlanBuilder.Build(state, node, now);
        if (plan.NeedsForce)
            throw ApiProblemFactory
                .CreateRefused($"{plan.Outage} {DescribeRefusal(plan, node.Name)}".Trim())
                .WithNextStep(
                    NextSteps.ForceDrain(node.Name, hasVolumes: plan is { OtherObstacle: null, Volumes: [_, ..] }) with
                    {
                        Alternative = FindMove(plan),
                    }
                );
    }

    private static NextAction? FindMove(DrainPlan plan) =>
        plan.Volumes.FirstOrDefault(volume => volume.Target is not null) is { Name: var name, Target: { } target }
            ? VolumeApi.Move.Bind(name, new(target)).ToAction($"Move {name} to {target}") with
            {
                IsPreparation = true,
            }
            : null;

    private static string DescribeRefusal(DrainPlan plan, string node)
    {
        if (plan.OtherObstacle is { } obstacle)
            return $"{(plan.Outage is null ? $"Draining {node} would stop a task. " : "")}{obstacle}";
        return plan.Volumes.Count == 0
            ? string.Join(' ', plan.Tasks)
            : $"Some services cannot run elsewhere without their data. {string.Join(' ', plan.Volumes.Select(volume => volume.Describe()))}";
    }

    private static SortedDictionary<string, string> MergeLabels(Node node, NodeUpdateRequest request)
    {
        var labels = new SortedDictionary<string, string>(node.Labels.ToDictionary(), StringComparer.Ordinal);
        foreach (var name in request.LabelRemove ?? [])
            labels.Remove(name);
        foreach (var (name, value) in request.LabelAdd ?? new Dictionary<string, string>())
            labels[name.Trim()] = value.Trim();
        return labels;
    }
}
