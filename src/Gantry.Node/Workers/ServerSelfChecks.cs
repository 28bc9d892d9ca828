using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Worker.Docker.Usage;

namespace Gantry.Nodes.Workers;

/// <summary>Health checks of this server.</summary>
internal static class ServerSelfChecks
{
    /// <summary>
    /// A change needs a few pages in the store's log; with less free space than this, the next one may fail.
    /// </summary>
    private const long MinFreeBytes = 1 << 20;

    public static IReadOnlyList<ServerSelfCheckResult> Run(
        StateStore store,
        WorkerComponents? worker,
        DataKeyCipher cipher,
        string dataDirectory
    ) =>
        [
            new("data directory", FindDiskProblem(dataDirectory)),
            .. store.WriteProblem is { } problem ? [new("store", problem)] : Array.Empty<ServerSelfCheckResult>(),
            .. worker is null
                ? []
                : CheckWorker(worker, store.Current.Find(worker.Identity.Id) is { State: not NodeState.Unknown }),
            new("secrets", cipher.IsLocked ? new SecretsLockedException().Message : null),
        ];

    public static IReadOnlyList<ServerSelfCheckResult> RunOnFollower(
        string? leaderProblem,
        EtcdMemberStatus etcd,
        IReadOnlyList<ServerSelfCheckResult> machine
    ) => [.. machine, new("store", etcd.Problem), new("leader", leaderProblem)];

    /// <summary>The checks of a follower's own machine. They ignore the short silence of a failover.</summary>
    public static IReadOnlyList<ServerSelfCheckResult> RunOnMachine(WorkerComponents? worker, string dataDirectory) =>
        [
            new("data directory", FindDiskProblem(dataDirectory)),
            new(
                "worker",
                worker is { Contact.IsRefused: true } ? "The leader refuses this node. See 'gantry conditions'." : null
            ),
            new("engine", worker?.Engine.Problem),
            new("published ports", worker?.Routes.Problem),
        ];

    public static IReadOnlyList<ServerSelfCheckResult> RunOnWorker(WorkerComponents worker, string dataDirectory) =>
        [
            new("data directory", FindDiskProblem(dataDirectory)),
            new(
                "manager",
                worker.Contact.IsCutOff
                    ? $"No manager has answered for {worker.Contact.Silence.TotalSeconds:0} s. Containers keep running."
                    : null
            ),
            new("engine", worker.Engine.Problem),
            new("published ports", worker.Routes.Problem),
        ];

    /// <summary>Returns why a manager cannot save changes; null if it can.</summary>
    /// <param name="store">Null if it does not lead.</param>
    public static string? FindStoreProblem(StateStore? store, string dataDirectory) =>
        FindDiskProblem(dataDirectory) ?? store?.WriteProblem;

    private static ServerSelfCheckResult[] CheckWorker(WorkerComponents worker, bool hasConnected) =>
        [
            new("worker", hasConnected ? null : "The worker has not connected to the manager yet. Wait a moment."),
            new("engine", worker.Engine.Problem),
            new("published ports", worker.Routes.Problem),
        ];

    private static string? FindDiskProblem(string dataDirectory)
    {
        if (HostDiskUsageReader.CountInodes(dataDirectory) is (_, Free: 0))
            return $"The disk with {dataDirectory} has no free inodes (df -i), so no file can be created. Delete some files. A restart is not needed.";
        var free = new DriveInfo(dataDirectory).AvailableFreeSpace;
        return free >= MinFreeBytes
            ? null
            : $"The disk with {dataDirectory} has only {ByteSizeFormatter.Format(free)} free, so changes are rejected. Free some disk space. A restart is not needed.";
    }
}
