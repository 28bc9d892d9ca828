using Gantry.Model.Users;

namespace Gantry.Web.Layout;

/// <summary>A tab of a <see cref="MenuSection"/>.</summary>
/// <param name="Needs">The role that it needs in the whole cluster; null if a role in one stack is enough.</param>
public sealed record MenuPage(string Href, string Label, Role? Needs = null);
