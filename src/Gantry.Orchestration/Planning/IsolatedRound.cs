using System.Runtime.ExceptionServices;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// Runs a reconcile round, and leaves out the stacks and the cluster-wide steps that make it throw. Pure. See decision 0068.
/// </summary>
/// <param name="tx">Has no changes yet, because each attempt resets it.</param>
/// <param name="advance">Runs one attempt on <paramref name="tx"/>.</param>
internal sealed class IsolatedRound(
    Transaction tx,
    ReconcileScope scope,
    Func<ReconcileScope, ReconcileSchedule> advance
)
{
    private readonly Dictionary<string, Exception> _failures = [];
    private ReconcileSchedule _schedule = new();

    /// <summary>What was left out, by the name of the stack or the step.</summary>
    public IReadOnlyDictionary<string, Exception> Failures => _failures;

    /// <summary>Runs the round, and records on each stack whether it has failed. Throws if no part is to blame.</summary>
    public ReconcileSchedule Run(DateTimeOffset now)
    {
        while (Attempt([]) is { } failure)
            SkipFirstFailingPart(failure);

        StackFailureRecorder.Apply(tx, scope, _failures, now);
        return _schedule;
    }

    // Stacks share the steps of a round, such as placement, so an exception does not tell whose it is. A binary search
    // finds the first part that fails together with those before it. Of two that conflict, that is the one changed last.
    private void SkipFirstFailingPart(Exception failure)
    {
        var stacks = ReconcileScope.Everything.GetStacks(tx.Base).OrderBy(name => tx.Base.FindStack(name)?.UpdatedAt);
        var parts = ReconcileRound.ClusterSteps.Concat(stacks).Except(_failures.Keys).ToList();
        var (working, failing) = (-1, parts.Count + 1);
        while (failing - working > 1)
        {
            var count = (working + failing) / 2;
            if (Attempt(parts.Skip(count)) is { } found)
                (failing, failure) = (count, found);
            else
                working = count;
        }

        // It fails without any part, or has not failed again.
        if (failing == 0 || failing > parts.Count)
            ExceptionDispatchInfo.Throw(failure);
        _failures[parts[failing - 1]] = failure;
    }

    /// <returns>Null if the round has succeeded.</returns>
    private Exception? Attempt(IEnumerable<string> skipped)
    {
        tx.Reset();
        try
        {
            _schedule = advance(scope with { Skipped = _failures.Keys.Concat(skipped).ToHashSet() });
            return null;
        }
        catch (Exception ex)
        {
            // Boundary: the caller finds and reports the cause.
            return ex;
        }
    }
}
