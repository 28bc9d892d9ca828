namespace Gantry.Store;

/// <summary>
/// Runs updates one after the other, preparing each while the previous one is being saved. Not thread-safe.
/// </summary>
/// <remarks>
/// Only for reports of workers: conflicts are found per object, so a change must not rely on any that it does not
/// write.
/// </remarks>
internal sealed class TransactionPipeline(StateStore store)
{
    private Task _last = Task.CompletedTask;

    /// <summary>
    /// Submits the change once the previous one has completed. It may run several times, as in
    /// <see cref="StateStore.UpdateAsync"/>.
    /// </summary>
    /// <returns>
    /// Completes when the change is durable, with the result of the attempt that was committed; fails like an update
    /// does, but not because the previous one failed.
    /// </returns>
    public async ValueTask<Task<T>> AddAsync<T>(Func<Transaction, T> change, CancellationToken ct)
    {
        var tx = store.BeginAhead();
        var result = change(tx);
        await _last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var committing = CommitAsync(tx, result, change, ct);
        _last = committing;
        return committing;
    }

    /// <summary>Like <see cref="AddAsync{T}"/>, for a change without a result.</summary>
    public async ValueTask<Task> AddAsync(Action<Transaction> change, CancellationToken ct) =>
        await AddAsync(
            tx =>
            {
                change(tx);
                return true;
            },
            ct
        );

    private async Task<T> CommitAsync<T>(Transaction tx, T result, Func<Transaction, T> change, CancellationToken ct)
    {
        try
        {
            await store.CommitAsync(tx, ct);
            return result;
        }
        catch (StoreConflictException)
        {
            return await store.UpdateAsync(change, ct);
        }
    }
}
