using Gantry.Model.Api;

namespace Gantry.Client;

/// <summary>An event of a watched list. Either <paramref name="List"/> or <paramref name="Change"/> is set.</summary>
/// <param name="List">The whole list, which replaces all that was received before.</param>
public sealed record ListUpdate<T>(ListResponse<T>? List, WatchEvent<T>? Change)
    where T : class
{
    /// <summary>The items that are new or have changed.</summary>
    public IReadOnlyList<T> Items => List?.Items ?? (Change?.Item is { } item ? [item] : []);
}
