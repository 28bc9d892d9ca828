using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>
/// Lets the transport write into the transaction that makes a request's change. It flows with the request's async
/// context, so that no operation can forget to pass it on.
/// </summary>
/// <param name="beforeCommit">Gets the transaction and the operation's result. It may run several times.</param>
internal sealed class RequestCommitHook(Action<Transaction, object?> beforeCommit)
{
    private static readonly AsyncLocal<RequestCommitHook?> Current = new();

    private readonly Action<Transaction, object?> _beforeCommit = beforeCommit;

    /// <summary>Whether the request has committed a transaction that changed something.</summary>
    public bool HasCommitted { get; private set; }

    /// <summary>Like <see cref="StateStore.UpdateAsync{T}"/>, with the hook of the current request.</summary>
    public static async ValueTask<T> UpdateAsync<T>(StateStore store, Func<Transaction, T> change, CancellationToken ct)
    {
        if (Current.Value is not { HasCommitted: false } hook)
            return await store.UpdateAsync(change, ct);
        var hasWritten = false;
        var committed = await store.UpdateAsync(
            tx =>
            {
                var result = change(tx);
                hook._beforeCommit(tx, result);
                hasWritten = !tx.IsEmpty;
                return result;
            },
            ct
        );
        hook.HasCommitted = hasWritten;
        return committed;
    }

    public async Task<T> RunAsync<T>(Func<Task<T>> handleRequest)
    {
        Current.Value = this;
        return await handleRequest();
    }
}
