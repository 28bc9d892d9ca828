using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>
/// Replaces the data key and encrypts everything in the store again. Whenever it is interrupted, both keys are kept,
/// and the next start or rotation completes it. No other change may run at the same time: a value that it encrypted
/// with the old key would be lost.
/// </summary>
internal sealed class RotateDataKeyOperation(StateStore store, DataKeyCipher cipher, TimeProvider time)
{
    public async ValueTask<ReencryptionResult> RunAsync(
        ClusterEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var state = store.Current;
        if (condition.Check(state) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        var rotation = new ReencryptionResult(
            state.EncryptedObjects.Count(o => o is not (StackRevision or IdempotencyRecord)),
            state.Stacks.Sum(s => state.GetRevisions(s.Name).Count())
        );
        if (call.IsDryRun)
            return rotation;

        ct.ThrowIfCancellationRequested();
        cipher.AddKey();

        // Finish even if the request is cancelled, because cancelling would only postpone the remaining work.
        await FinishAsync(CancellationToken.None);
        await store.UpdateAsync(
            tx =>
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        EventType.SecretKeyRotated,
                        $"{call.Actor} rotated the data key: all encrypted values now use a new key."
                    )
                ),
            CancellationToken.None
        );
        return rotation;
    }

    /// <summary>Completes a rotation that was interrupted. Does nothing when there is none.</summary>
    public async Task FinishAsync(CancellationToken ct)
    {
        if (!cipher.HasOldKeys)
            return;
        while (await store.UpdateAsync(Renew, ct))
        {
            // A store with many large values needs several transactions.
        }

        cipher.DropOldKeys();
    }

    /// <returns>True when there is more to do.</returns>
    private bool Renew(Transaction tx)
    {
        // Values that no key can decrypt are reported by the health check, and must not keep the old keys in use.
        foreach (
            var stored in tx.Base.EncryptedObjects.Where(o =>
                !cipher.IsCurrent(o.Ciphertext) && cipher.CanOpen(o.Ciphertext)
            )
        )
        {
            if (tx.IsFull)
                return true;
            var value = cipher.Open(stored.Ciphertext);
            tx.Put(stored.WithCiphertext(cipher.Seal(value), cipher.ComputeFingerprint(value)));
        }

        return false;
    }
}
