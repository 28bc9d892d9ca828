using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>A list of the API that follows its changes.</summary>
public sealed class LiveList<T>(WatchableApiList<T> resource)
    where T : class
{
    private Dictionary<string, T> _items = [];

    public WatchableApiList<T> Resource => resource;

    public bool IsLoaded { get; private set; }

    public IReadOnlyCollection<T> Items => _items.Values;

    public T? Find(string id) => _items.GetValueOrDefault(id);

    /// <param name="start">An ID prefix, as printed by commands.</param>
    public T? FindShort(string start) =>
        Find(start) ?? _items.FirstOrDefault(i => i.Key.StartsWith(start, StringComparison.Ordinal)).Value;

    public void Apply((Dictionary<string, T>? List, WatchEvent<T>? Change) change)
    {
        if (change.List is { } all)
        {
            (_items, IsLoaded) = (all, true);
        }
        else if (change.Change is { Item: { } item })
        {
            _items[resource.IdOf(item)] = item;
        }
        else if (change.Change is { } removed)
        {
            _items.Remove(removed.Id);
        }
    }

    /// <summary>Marks the list as refused by the server, so that pages stop waiting for it.</summary>
    public void MarkRejected() => IsLoaded = true;
}
