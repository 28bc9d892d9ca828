using Gantry.Manager.State;

namespace Gantry.Manager.Operations;

/// <summary>Runs changes of single objects, optionally as dry runs.</summary>
internal static class DryRunExtensions
{
    extension(StateStore store)
    {
        /// <summary>
        /// Like <see cref="StateStore.UpdateAsync{T}"/>; a dry run applies the change to the current state without
        /// committing it.
        /// </summary>
        public ValueTask<T> UpdateAsync<T>(Func<Transaction, T> change, bool dryRun, CancellationToken ct) =>
            dryRun
                ? ValueTask.FromResult(change(new Transaction(store.Current, store.Limits, static () => { })))
                : store.UpdateAsync(change, ct);
    }
}
