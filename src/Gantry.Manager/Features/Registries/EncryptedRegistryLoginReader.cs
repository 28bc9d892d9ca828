using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Registries;

/// <summary>The cluster's registry logins as stored: encrypted.</summary>
internal static class EncryptedRegistryLoginReader
{
    /// <returns>Null when there is no login for the host.</returns>
    public static RegistryLogin? Find(Snapshot state, string host, DataKeyCipher cipher) =>
        state.FindByName<StoredRegistryLogin>(host) is { } registry
            ? JsonWithoutDefaults.Read<RegistryLogin>(cipher.Open(registry.Secret))
            : null;
}
