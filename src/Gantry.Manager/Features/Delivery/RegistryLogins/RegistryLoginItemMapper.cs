using Gantry.Store;
using Gantry.Model.Api;
using Gantry.Model.Registries;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>Converts registry logins to their API representation. Pure.</summary>
internal static class RegistryLoginItemMapper
{
    public static IEnumerable<RegistryItem> GetAll(Snapshot state) =>
        state.GetAll<StoredRegistryLogin>().Select(ToItem);

    public static RegistryItem ToItem(StoredRegistryLogin login) =>
        new(login.GetName(), login.Username, login.UpdatedAt) { Labels = login.Labels };
}
