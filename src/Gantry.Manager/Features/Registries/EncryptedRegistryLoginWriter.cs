using Gantry.Manager.Crypto;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Registries;

/// <summary>
/// Stores, encrypted, the registry logins that are sent along with a deploy or update, for the cluster's pulls.
/// </summary>
internal sealed class EncryptedRegistryLoginWriter(DataKeyCipher cipher, TimeProvider time)
{
    /// <param name="caller">
    /// Logins are shared by all stacks, so a caller who is limited to one stack may add logins but not replace them.
    /// </param>
    public IReadOnlyList<StoredRegistryLogin> Encrypt(
        Snapshot state,
        IReadOnlyList<RegistryLogin> logins,
        Caller caller
    ) =>
        [
            .. logins
                .Where(l => caller.Stack is null || state.FindByName<StoredRegistryLogin>(l.Host) is null)
                .Select(l => new StoredRegistryLogin(
                    l.Host,
                    l.Username,
                    cipher.Seal(JsonWithoutDefaults.WriteBytes(l)),
                    time.GetUtcNow()
                )),
        ];

    // Encryption gives different bytes every time: a known login must not look like a change.
    public void Store(ChangeContext context, IReadOnlyList<StoredRegistryLogin> logins)
    {
        foreach (var login in logins)
        {
            var existing = context.Tx.State.FindByName<StoredRegistryLogin>(login.Host);
            if (existing is null || !cipher.Open(existing.Secret).AsSpan().SequenceEqual(cipher.Open(login.Secret)))
                context.Tx.Put(login with { Labels = existing?.Labels ?? login.Labels });
        }
    }
}
