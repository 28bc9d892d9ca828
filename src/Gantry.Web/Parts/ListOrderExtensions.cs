namespace Gantry.Web.Parts;

/// <summary>Orders lists of which a page shows only the first items.</summary>
internal static class ListOrderExtensions
{
    /// <summary>Returns the items that need attention, then the others. Both groups keep their order.</summary>
    public static IEnumerable<T> Prioritize<T>(this IReadOnlyList<T> items, Func<T, bool> needsAttention) =>
        items.Where(needsAttention).Concat(items.Where(item => !needsAttention(item)));
}
