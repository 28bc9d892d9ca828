using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Orchestration.Planning.Rebalancing;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>
/// Starts moving a few running tasks to better nodes. A repeated request while they move starts no more than the
/// remaining budget allows.
/// </summary>
internal sealed class RebalanceTasksOperation(StateStore store, TimeProvider time)
{
    private const int MaxMoves = 100;

    public ValueTask<RebalancePlan> RunAsync(
        RebalanceRequest request,
        ClusterEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, request, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static RebalancePlan Apply(
        Transaction tx,
        RebalanceRequest request,
        ClusterEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (condition.Check(tx.State) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (request.Moves is < 1 or > MaxMoves || request.PerService is < 1 or > MaxMoves)
            throw ApiProblemFactory.CreateRefused(
                $"The number of tasks to move, in total and per service, must be from 1 to {MaxMoves}."
            );

        var plan = RebalancePlan.Create(tx.State, request.Moves, request.PerService, now);
        Rebalancer.Put(tx, plan, actor, now);
        return plan;
    }
}
