using Gantry.Manager.Crypto;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>The cluster's registry logins as stored: encrypted.</summary>
internal static class EncryptedRegistryLoginReader
{
    /// <param name="stack">Null for the login of the cluster.</param>
    /// <returns>Null when there is no login for the host.</returns>
    public static RegistryLogin? Find(Snapshot state, string host, string? stack, DataKeyCipher cipher) =>
        state.FindByName<StoredRegistryLogin>(StoredRegistryLogin.FormatName(stack, host)) is { } registry
        && registry.Stack == stack
            ? JsonWithoutDefaults.Read<RegistryLogin>(cipher.Open(registry.Secret))
            : null;
}
