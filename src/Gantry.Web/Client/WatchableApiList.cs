using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>A list of the API that can be watched.</summary>
/// <param name="IdOf">The item's ID in the list's changes.</param>
/// <param name="ListType">Evaluated lazily: preparing a type takes the browser up to a tenth of a second.</param>
/// <param name="ChangeType">As <paramref name="ListType"/>.</param>
public sealed record WatchableApiList<T>(
    string Path,
    Func<T, string> IdOf,
    Func<JsonTypeInfo<ListResponse<T>>> ListType,
    Func<JsonTypeInfo<WatchEvent<T>>> ChangeType
)
    where T : class
{
    /// <summary>
    /// For a list that only grows: returns an item's creation time. Pages that are open for days keep the newest.
    /// </summary>
    public Func<T, DateTimeOffset>? TimeOf { get; init; }
}
