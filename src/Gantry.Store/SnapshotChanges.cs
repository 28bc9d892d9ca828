using Gantry.Model.Ids;
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>
/// What differs between two snapshots, so that a table derived from the first is updated only there. Pure. Compared with
/// <see cref="Snapshot.Empty"/> everything differs, which gives the full build.
/// </summary>
internal sealed class SnapshotChanges
{
    private SnapshotChanges(Snapshot before, Snapshot after, HashSet<string> stacks)
    {
        Before = before;
        After = after;
        Stacks = stacks;
        Networks = after.Tables.Networks.FindChangedNames(before.Tables.Networks).ToHashSet();

        var services = TableComparer.FindChangedKeys(
            before.Tables.TaskIndex.ByService,
            after.Tables.TaskIndex.ByService
        );
        services.UnionWith(stacks.SelectMany(before.GetServices).Select(service => service.Id));
        services.UnionWith(stacks.SelectMany(after.GetServices).Select(service => service.Id));
        Services = services;
    }

    public Snapshot Before { get; }

    public Snapshot After { get; }

    /// <summary>The stacks whose own record, revisions, services or service revisions differ. Their tasks do not count.</summary>
    public IReadOnlySet<string> Stacks { get; }

    /// <summary>The services of <see cref="Stacks"/>, and those whose tasks differ.</summary>
    public IReadOnlySet<ServiceId> Services { get; }

    /// <summary>The full names of the networks whose records differ.</summary>
    public IReadOnlySet<string> Networks { get; }

    public static SnapshotChanges Find(Snapshot before, Snapshot after)
    {
        var old = before.Tables;
        var current = after.Tables;
        var stacks = current.Stacks.FindChangedNames(old.Stacks).ToHashSet();
        stacks.UnionWith(current.StackRevisions.FindChangedOwners(old.StackRevisions));
        stacks.UnionWith(current.ServicesByStack.FindChangedGroups(old.ServicesByStack));
        foreach (var id in current.ServiceRevisions.FindChangedOwners(old.ServiceRevisions))
        {
            if (current.Services.Find(id) is { } service)
                stacks.Add(service.Stack);
        }

        return new SnapshotChanges(before, after, stacks);
    }

    /// <summary>Whether any object of a table differs.</summary>
    public bool Includes(Func<StateTables, ObjectTable> getTable) =>
        !ReferenceEquals(getTable(Before.Tables), getTable(After.Tables));

    /// <summary>Returns the nodes whose tasks differ.</summary>
    public HashSet<NodeId> FindNodesWithChangedTasks() =>
        TableComparer.FindChangedKeys(Before.Tables.TaskIndex.ByNode, After.Tables.TaskIndex.ByNode);

    /// <summary>Returns the same changes, with every stack counted as changed.</summary>
    public SnapshotChanges WithAllStacks() =>
        new(Before, After, [.. Stacks, .. After.Services.Select(service => service.Stack)]);
}
