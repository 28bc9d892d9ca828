using Gantry.Manager.Changes;
using Gantry.Store;

namespace Gantry.Manager.Transport;

/// <summary>A list that can be watched.</summary>
/// <param name="Find">Returns the item as the list shows it; null when the list does not contain it.</param>
/// <param name="Touched">Ids of items that a change may have altered; extra ids do no harm.</param>
internal sealed record WatchableList<T>(
    Func<Snapshot, IEnumerable<T>> List,
    Func<T, string> IdOf,
    Func<Snapshot, string, T?> Find,
    Func<Snapshot, ObjectChange, IEnumerable<string>> Touched
)
    where T : class
{
    /// <summary>
    /// Returns the part of an item that a caller with stack-scoped roles may see, or null to hide the item. If this
    /// property is null, such callers may not use the list.
    /// </summary>
    public Func<Snapshot, T, Caller, T?>? PartFor { get; init; }

    /// <exception cref="ApiProblemException">The caller has no access to the list.</exception>
    public WatchableList<T> FilterForCaller(Caller caller)
    {
        if (caller.Access >= AccessLevel.Read && (caller.Stack is null || PartFor is null))
            return this;
        var partFor = PartFor
            ?? throw ApiProblemFactory.CreateForbidden(
                $"{caller.Name} only has access to the stacks {string.Join(", ", caller.Stacks.Keys.Order(StringComparer.Ordinal))}, but this list covers the whole cluster."
            );
        return this with
        {
            List = state => List(state).Select(item => partFor(state, item, caller)).OfType<T>(),
            Find = (state, id) => Find(state, id) is { } item ? partFor(state, item, caller) : null,
        };
    }
}
