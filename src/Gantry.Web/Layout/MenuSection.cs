namespace Gantry.Web.Layout;

/// <summary>An entry of the menu. It leads to the first of its pages that the user may see.</summary>
/// <param name="Icon">One of <see cref="Icons"/>.</param>
public sealed record MenuSection(string Label, string Icon, IReadOnlyList<MenuPage> Pages)
{
    /// <summary>The first segments of further addresses that belong to it.</summary>
    public IReadOnlyList<string> OtherPaths { get; init; } = [];

    /// <param name="path">Relative to the base address, without the query.</param>
    public bool Contains(string path) =>
        Pages.Select(page => page.Href).Concat(OtherPaths).Contains(path.Split('/')[0]);
}
