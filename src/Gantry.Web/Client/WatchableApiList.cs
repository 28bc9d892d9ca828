using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>A list of the API that can be watched.</summary>
/// <param name="IdOf">The item's ID in the list's changes.</param>
/// <param name="ListType">Evaluated lazily: preparing a type takes the browser up to a tenth of a second.</param>
/// <param name="ChangeType">Evaluated lazily, like <paramref name="ListType"/>.</param>
public sealed record WatchableApiList<T>(
    string Path,
    Func<T, string> IdOf,
    Func<JsonTypeInfo<ListResponse<T>>> ListType,
    Func<JsonTypeInfo<WatchEvent<T>>> ChangeType
)
    where T : class
{
    /// <summary>
    /// Returns an item's creation time. Set for lists that only grow, so that a page which stays open keeps only the
    /// newest items.
    /// </summary>
    public Func<T, DateTimeOffset>? TimeOf { get; init; }
}
