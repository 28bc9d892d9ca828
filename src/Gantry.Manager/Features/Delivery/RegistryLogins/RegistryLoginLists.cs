using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Registries;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>Defines the watchable lists for registry logins, and the changes that affect them.</summary>
internal static class RegistryLoginLists
{
    public static WatchableList<RegistryItem> Create() =>
        new(
            RegistryLoginItemMapper.GetAll,
            item => item.Host,
            (state, host) => RegistryLoginItemMapper.GetAll(state).FirstOrDefault(r => r.Host == host),
            (_, change) =>
                change is ObjectChange.Of<StoredRegistryLogin> { Latest: var registry } ? [registry.GetName()] : []
        );
}
