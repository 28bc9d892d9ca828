using Gantry.Model.Ids;

namespace Gantry.Orchestration.Reconcile;

/// <summary>Records which services and stacks must be checked again even if nothing changes, and when.</summary>
internal sealed class ReconcileSchedule
{
    private readonly Dictionary<ServiceId, DateTimeOffset> _services = [];
    private readonly Dictionary<string, DateTimeOffset> _stacks = new(StringComparer.Ordinal);

    /// <summary>When the next entry is due, or null if there is none.</summary>
    public DateTimeOffset? Next { get; private set; }

    public void Schedule(ServiceId service, DateTimeOffset due) => Add(_services, service, due);

    public void Schedule(string stack, DateTimeOffset due) => Add(_stacks, stack, due);

    public void Add(ReconcileSchedule other)
    {
        foreach (var (service, due) in other._services)
            Schedule(service, due);
        foreach (var (stack, due) in other._stacks)
            Schedule(stack, due);
    }

    /// <summary>
    /// Takes the entries that are due now from the schedule. Only the earliest time per stack or service is kept: the
    /// next check adds any later ones again.
    /// </summary>
    public (IReadOnlySet<string> Stacks, IReadOnlySet<ServiceId> Services) TakeDue(DateTimeOffset now)
    {
        var stacks = new SortedSet<string>(RemoveDue(_stacks, now), StringComparer.Ordinal);
        var services = new SortedSet<ServiceId>(RemoveDue(_services, now));
        Next = _services.Values.Concat(_stacks.Values).Select(due => (DateTimeOffset?)due).Min();
        return (stacks, services);
    }

    private void Add<TKey>(Dictionary<TKey, DateTimeOffset> dueTimes, TKey key, DateTimeOffset due)
        where TKey : notnull
    {
        if (!dueTimes.TryGetValue(key, out var known) || due < known)
            dueTimes[key] = due;
        Next = Next is { } next && next <= due ? next : due;
    }

    private static List<TKey> RemoveDue<TKey>(Dictionary<TKey, DateTimeOffset> dueTimes, DateTimeOffset now)
        where TKey : notnull
    {
        var due = dueTimes.Where(n => n.Value <= now).Select(n => n.Key).ToList();
        due.ForEach(key => dueTimes.Remove(key));
        return due;
    }
}
