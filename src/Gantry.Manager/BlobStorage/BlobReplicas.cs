using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Threading;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.BlobStorage;

/// <summary>
/// The leader's view of which followers have which blobs. Followers report their full inventory and ask what to do, so
/// a new leader knows everything after one request of each.
/// </summary>
internal sealed class BlobReplicas(StateStore store, BlobStore blobs, PushLeases leases, TimeProvider time)
{
    /// <summary>How long the request of a follower that has nothing to do is held.</summary>
    public static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(60);

    /// <summary>A follower that catches up reports after this many blobs, so that a new push does not wait for all of them.</summary>
    private const int MaxTransfers = 8;

    /// <summary>How long a push waits while no manager finishes a blob.</summary>
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<NodeId, HashSet<string>> _inventories = new();
    private readonly ChangeSignal _reported = new();

    /// <summary>Records a follower's inventory, and waits until it has something to do.</summary>
    public async Task<BlobSyncPlan> SyncAsync(NodeId follower, BlobInventory inventory, CancellationToken ct)
    {
        var present = inventory.Digests.ToHashSet();
        _inventories[follower] = present;
        _reported.Raise();
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var timeout = Task.Delay(PollTimeout, time, timeoutCts.Token);
        while (true)
        {
            var changed = blobs.Changed.Next;
            var plan = Plan(store.Current, blobs.ListDigests(), leases.ListHeld(), present);
            if (plan is ([], [], []) && await Task.WhenAny(changed, timeout) == changed)
                continue;
            await timeoutCts.CancelAsync();
            _inventories[follower] = [.. present.Except(plan.Delete)];
            return plan;
        }
    }

    /// <summary>Waits until a majority of the managers, including this one, has the blobs.</summary>
    /// <exception cref="RegistryException">The other managers make no progress.</exception>
    public async Task WaitForMajorityAsync(IReadOnlyList<string> digests, CancellationToken ct)
    {
        var (missing, progressedAt) = (int.MaxValue, time.GetTimestamp());
        while (true)
        {
            var reported = _reported.Next;
            var managers = GetActiveManagers(store.Current).ToList();
            var count = digests.Count(digest => managers.Count(node => Has(node, digest)) < managers.Count / 2);
            if (count == 0)
                return;
            if (count < missing)
                (missing, progressedAt) = (count, time.GetTimestamp());
            if (time.GetElapsedTime(progressedAt) > CopyTimeout)
                throw new RegistryException(
                    503,
                    RegistryErrorCode.Unavailable,
                    "The upload was not stored, because too few managers have copied it. Check their disk space and their logs."
                );
            await reported.WaitAsync(PollTimeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Whether an image would lose its last known copy if these nodes were no longer managers.</summary>
    public bool HaveOnlyCopy(IReadOnlyCollection<NodeId> leaving, NodeId? leader)
    {
        var (state, own) = (store.Current, blobs.ListDigests());
        var staying = GetActiveManagers(state).Except(leaving).ToList();
        return state.GetReferencedBlobs().Any(digest => IsOn(leaving, digest) && !IsOn(staying, digest));

        bool IsOn(IEnumerable<NodeId> nodes, string digest) =>
            nodes.Any(node => node == leader ? own.Contains(digest) : Has(node, digest));
    }

    /// <summary>Decides what a follower does next. Pure.</summary>
    /// <param name="held">The blobs of pushes in progress. They are copied first, because a client waits for them.</param>
    internal static BlobSyncPlan Plan(
        Snapshot state,
        HashSet<string> onLeader,
        HashSet<string> held,
        HashSet<string> onFollower
    )
    {
        var referenced = state.GetReferencedBlobs();
        return new BlobSyncPlan(
            [.. held.Concat(referenced).Intersect(onLeader).Except(onFollower).Take(MaxTransfers)],
            [.. referenced.Intersect(onFollower).Except(onLeader).Take(MaxTransfers)],
            state.Settings.IsRestoring ? [] : [.. onFollower.Except(referenced).Except(onLeader)]
        );
    }

    private static IEnumerable<NodeId> GetActiveManagers(Snapshot state) =>
        state.GetMembers().Where(member => member.Phase == ManagerPhase.Active).Select(member => member.NodeId);

    private bool Has(NodeId follower, string digest) =>
        _inventories.TryGetValue(follower, out var inventory) && inventory.Contains(digest);
}
