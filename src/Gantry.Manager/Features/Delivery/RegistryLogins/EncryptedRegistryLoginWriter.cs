using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>
/// Stores, encrypted, the registry logins that are sent along with a deploy or update, for the pulls of that stack.
/// </summary>
internal sealed class EncryptedRegistryLoginWriter(DataKeyCipher cipher, TimeProvider time)
{
    public IReadOnlyList<StoredRegistryLogin> Encrypt(IReadOnlyList<RegistryLogin> logins) =>
        [
            .. logins.Select(l => new StoredRegistryLogin(
                l.Host,
                l.Username,
                cipher.Seal(JsonWithoutDefaults.WriteBytes(l)),
                time.GetUtcNow()
            )),
        ];

    // Encryption gives different bytes every time: a known login must not look like a change.
    public void Store(ChangeContext context, string stack, IReadOnlyList<StoredRegistryLogin> logins)
    {
        foreach (var login in logins.Select(login => login with { Stack = stack }))
        {
            var existing = context.Tx.State.FindByName<StoredRegistryLogin>(login.GetName());
            if (existing is not null && cipher.Open(existing.Secret).AsSpan().SequenceEqual(cipher.Open(login.Secret)))
                continue;
            context.Tx.Put(login);
            context.RecordEvent(
                RegistryEventType.Login,
                $"{context.Actor} stored the login of stack {stack} for registry {login.Host}.",
                stack
            );
        }
    }
}
