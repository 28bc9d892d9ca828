using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Registries;

namespace Gantry.Manager.Features.Registries;

/// <summary>Converts registry logins to their API representation. Pure.</summary>
internal static class RegistryItemMapper
{
    public static IEnumerable<RegistryItem> GetAll(Snapshot state) =>
        state.GetAll<StoredRegistryLogin>().Select(r => new RegistryItem(r.Host, r.Username, r.UpdatedAt));
}
