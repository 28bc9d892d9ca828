using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Keeps out a machine with a copy of a node's data directory, also while the node itself is away. Pure.</summary>
internal static class CloneRules
{
    /// <summary>Enough for a cluster whose machines were all made from one image.</summary>
    private const int MaxClones = 64;

    /// <summary>Whether this is certainly another process, not the same one reconnecting.</summary>
    public static bool IsAnotherProcess(WorkerHello? registered, WorkerHello hello) =>
        registered?.Process is { } known && hello.Process is { } other && known != other;

    public static bool IsRefused(Node node, WorkerHello hello) =>
        hello.Process != node.WorkerProcess
        && (node.Clones ?? []).Any(clone =>
            clone.Process == hello.Process || clone.Addresses.Intersect(GetOtherAddresses(node, hello)).Any()
        );

    public static void Record(Transaction tx, WorkerHello hello, DateTimeOffset now)
    {
        if (tx.State.Find(hello.NodeId) is not { } node || IsRefused(node, hello) || node.Clones?.Count >= MaxClones)
            return;
        tx.Put(
            node with
            {
                Clones =
                [
                    .. node.Clones ?? [],
                    new RefusedClone(hello.Process, [.. GetOtherAddresses(node, hello)], now),
                ],
            }
        );
        tx.AddEvent(new ClusterEvent(now, EventType.NodeRefused, Describe(node, hello)) { NodeId = node.Id });
        if (!tx.State.Settings.IsRestoring)
            RenewGenerations(tx, node.Id);
    }

    public static string Describe(Node node, WorkerHello hello) =>
        $"Two machines use the key of node {node.Name}: {node.Address} is connected, so {GetOtherAddresses(node, hello).FirstOrDefault("another machine with that address")} was rejected. One data directory is a copy of the other. Run 'gantry worker uninstall' on the copy, and join it with its own token (gantry node token create). To use the copy instead, switch the other machine off, and run 'gantry node update {node.Name} --forget-clones'.";

    // The clone has the volumes too. Their old generation keeps tasks from using them, should it ever take the node's place.
    private static void RenewGenerations(Transaction tx, NodeId node)
    {
        var state = tx.State;
        foreach (var volume in state.Volumes)
        {
            if (
                volume.FindHome(node) is { State: VolumeHomeState.Confirmed } home
                && state.FindCopies(volume.Name).Exists(copy => copy.Node.Id == node && copy.Matches(home))
            )
                tx.Put(volume.AddHome(node, VolumeHomeState.Chosen, home.Slots, home.Lineage));
        }
    }

    private static IEnumerable<string> GetOtherAddresses(Node node, WorkerHello hello) =>
        hello.Facts.Addresses.Prepend(hello.Address).Except([node.Address, .. node.Facts.Addresses]);
}
