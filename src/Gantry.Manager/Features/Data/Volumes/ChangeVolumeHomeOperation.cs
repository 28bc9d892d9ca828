using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Runs one of the <see cref="VolumeHomeOperations"/> as a transaction.</summary>
internal sealed class ChangeVolumeHomeOperation(StateStore store, IdGenerator ids, TimeProvider time)
{
    /// <param name="change">Applies the change and returns null, or returns the reason for rejecting it.</param>
    /// <param name="describe">Creates the result from the state after the change.</param>
    public ValueTask<T> RunAsync<T>(
        Func<ChangeContext, string?> change,
        Func<Snapshot, T> describe,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
                change(new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids)) is { } reason
                    ? throw ApiProblemFactory.CreateRefused(reason)
                    : describe(tx.State),
            call.IsDryRun,
            ct
        );
}
