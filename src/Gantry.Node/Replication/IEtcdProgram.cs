using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>Runs the etcd member of a manager: as a process, or as a simulation in tests.</summary>
internal interface IEtcdProgram
{
    /// <inheritdoc cref="EtcdBinary.Find"/>
    string? FindBinary(ReplicationSettings settings, string dataDirectory);

    /// <summary>Returns how to reach the member in this folder, whether it runs or not.</summary>
    EtcdSettings GetClientSettings(ManagerFolder folder, TimeSpan timeout);

    /// <summary>Whether this machine can open a connection to the peer port of another member.</summary>
    Task<bool> CanConnectAsync(Uri peer, CancellationToken ct);

    /// <summary>Runs a member until it ends. Cancellation kills it.</summary>
    /// <returns>Why it has failed; null if it has ended in order, as it does after its removal.</returns>
    Task<string?> RunAsync(EtcdLaunch launch, CancellationToken ct);
}
