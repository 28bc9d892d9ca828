using System.Security.Cryptography;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Registries;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Control;

/// <summary>
/// Replaces the data key and encrypts everything in the store again. Whenever it is interrupted, both keys are kept, and
/// the next start or rotation completes it. No other change may run at the same time: a value that it encrypted with the
/// old key would be lost.
/// </summary>
internal sealed class RotateDataKeyOperation(StateStore store, DataKeyCipher box, TimeProvider time)
{
    /// <param name="dryRun">Only returns what would be encrypted again.</param>
    public async ValueTask<ObjectChangeOutcome<ReencryptionResult>> RunAsync(ClusterEtagPrecondition condition, Actor actor, bool dryRun, CancellationToken ct)
    {
        var state = store.Current;
        if (condition.Refuse(state) is { } stale)
            return new ObjectChangeOutcome<ReencryptionResult>.PreconditionFailed(stale);
        var rotation = new ReencryptionResult(EncryptedObjectFinder.In(state).Count(), state.Stacks.Sum(s => state.RevisionsOf(s.Name).Count()));
        if (dryRun)
            return new ObjectChangeOutcome<ReencryptionResult>.Succeeded(rotation);

        ct.ThrowIfCancellationRequested();
        box.AddKey();

        // Not cancelled with the request: it would only leave the rest for later.
        await FinishAsync(CancellationToken.None);
        await store.UpdateAsync(
            tx => tx.AddEvent(new ClusterEvent(time.GetUtcNow(), EventType.SecretKeyRotated, $"{actor} rotated the data key: secrets, configs and registry logins are now encrypted with a new key.") { Actor = actor.Name, Address = actor.Address }),
            CancellationToken.None);
        return new ObjectChangeOutcome<ReencryptionResult>.Succeeded(rotation);
    }

    /// <summary>Completes a rotation that was interrupted. Does nothing when there is none.</summary>
    public async Task FinishAsync(CancellationToken ct)
    {
        if (!box.HasOldKeys)
            return;
        while (await store.UpdateAsync(Renew, ct))
        {
            // A store with many large values needs several transactions.
        }

        box.DropOldKeys();
    }

    /// <returns>True when there is more to do.</returns>
    private bool Renew(Transaction tx)
    {
        foreach (var stored in Outdated(tx.Base))
        {
            if (tx.IsFull)
                return true;
            switch (stored)
            {
                case StoredSecretVersion secret:
                    var value = box.Open(secret.Sealed);
                    tx.Put(secret with { Sealed = box.Seal(value), Fingerprint = box.Fingerprint(value) });
                    break;
                case StoredRegistryLogin registry:
                    tx.Put(registry with { Secret = box.Seal(box.Open(registry.Secret)) });
                    break;
                case StoredIngressCertificate certificate:
                    tx.Put(certificate with { SealedKey = box.Seal(box.Open(certificate.SealedKey)) });
                    break;
                case StackRevision revision:
                    tx.Put(revision with { Bundle = box.Seal(box.Open(revision.Bundle)) });
                    break;
                default:
                    throw new InvalidOperationException($"Nothing is encrypted in {stored}.");
            }
        }

        return false;
    }

    private IEnumerable<object> Outdated(Snapshot state) =>
    [
        .. state.Secrets.Where(s => !box.IsCurrent(s.Sealed)),
        .. state.Registries.Where(r => !box.IsCurrent(r.Secret)),
        .. state.Certificates.Where(c => c.SealedKey.Length > 0 && !box.IsCurrent(c.SealedKey)),
        .. state.Stacks.SelectMany(s => state.RevisionsOf(s.Name)).Where(r => !box.IsCurrent(r.Bundle) && box.CanOpen(r.Bundle)),
    ];
}

/// <summary>What the cluster needs decrypted while it runs. Compose files are encrypted too, but only kept.</summary>
internal static class EncryptedObjectFinder
{
    /// <param name="box">Null when there are no keys.</param>
    /// <exception cref="CryptographicException">It cannot decrypt the store.</exception>
    public static void Check(Snapshot state, DataKeyCipher? box, EncryptionKeyStore keys)
    {
        if (In(state).FirstOrDefault(o => box?.CanOpen(o.Sealed) is not true) is { Name: { } name })
            throw new CryptographicException($"The keys in {keys.Path} cannot decrypt {name}. Restore this directory from the same backup as the database.");
    }

    public static IEnumerable<(string Name, byte[] Sealed)> In(Snapshot state) =>
    [
        .. state.Secrets.Select(s => ($"version {s.Version} of the {SecretKindNames.Of(s.Kind)} {s.Name}", s.Sealed)),
        .. state.Registries.Select(r => ($"the login for registry {r.Host}", r.Secret)),
        .. state.Certificates.Where(c => c.SealedKey.Length > 0).Select(c => ($"the key of the certificate {c.Name}", c.SealedKey)),
    ];
}
