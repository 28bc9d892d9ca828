using Gantry.Model.Users;
using Gantry.Web.Client;

namespace Gantry.Web.Layout;

/// <summary>A tab of a <see cref="MenuSection"/>.</summary>
/// <param name="Needs">The role that it needs in the whole cluster; null if a role in one stack is enough.</param>
public sealed record MenuPage(string Href, string Label, Role? Needs = null)
{
    // Most users have a role in the cluster, so the menu does not change for them once that is known.
    public bool IsVisible(ClusterStateCache cluster) =>
        Needs is not { } role || cluster.Me is null || cluster.HasRole(role);
}
