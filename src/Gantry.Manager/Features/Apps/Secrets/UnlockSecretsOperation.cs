using System.Security.Cryptography;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Unlocks the secrets of a server that was started without their passphrase.</summary>
internal sealed class UnlockSecretsOperation(
    StateStore store,
    DataKeyCipher cipher,
    EncryptionKeyStore keys,
    TimeProvider time
)
{
    /// <summary>Safe to repeat: does nothing when there is no passphrase.</summary>
    /// <remarks>A dry run only checks the passphrase.</remarks>
    public async ValueTask<SecretsLockStatus> RunAsync(
        UnlockSecretsRequest request,
        ClusterEtagPrecondition condition,
        RequestContext call
    )
    {
        if (condition.Check(store.Current) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (!keys.HasPassphrase)
            return GetStatus();
        if (keys.FindCipher(request.Passphrase) is not { } opened)
            throw ApiProblemFactory.CreateRefused("Wrong passphrase. Nothing was changed.");
        try
        {
            DecryptionCheck.ThrowIfWrongKeys(store.Current, opened, keys);
        }
        catch (CryptographicException ex)
        {
            throw ApiProblemFactory.CreateRefused(ex.Message);
        }

        var changes = cipher.IsLocked || request.Remove;
        if (call.IsDryRun || !changes)
            return GetStatus();

        if (cipher.IsLocked)
            cipher.Unlock(opened);
        await new RotateDataKeyOperation(store, cipher, time).FinishAsync(CancellationToken.None);
        if (request.Remove)
            keys.RemovePassphrase(cipher);
        var description = request.Remove ? "removed the passphrase of the secrets" : "unlocked the secrets";
        await store.UpdateAsync(
            tx =>
                tx.AddEvent(
                    call.Actor.CreateEvent(time.GetUtcNow(), EventType.SecretsUnlocked, $"{call.Actor} {description}.")
                ),
            CancellationToken.None
        );
        return GetStatus();
    }

    private SecretsLockStatus GetStatus() => new(cipher.IsLocked, keys.HasPassphrase);
}
