using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Runs changes of single objects, optionally as dry runs.</summary>
internal static class DryRunExtensions
{
    extension(StateStore store)
    {
        /// <summary>
        /// Like <see cref="StateStore.UpdateAsync{T}"/>; a dry run applies the change to the current state without
        /// committing it.
        /// </summary>
        /// <remarks>
        /// The transaction also stores the request's idempotency key, so a repeated request does not reach the
        /// operation again. An operation with several repeatable steps uses this for its last step at most.
        /// </remarks>
        public ValueTask<T> UpdateAsync<T>(Func<Transaction, T> change, bool dryRun, CancellationToken ct) =>
            dryRun
                ? ValueTask.FromResult(change(new Transaction(store.Current, store.Limits, static () => { })))
                : RequestCommitHook.UpdateAsync(store, change, ct);
    }
}
