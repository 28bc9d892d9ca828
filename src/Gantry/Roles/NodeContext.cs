using Gantry.Cli.Output;
using Gantry.Manager.State;
using Gantry.Replication;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>What all roles of a node's process share.</summary>
internal sealed record NodeContext(
    ServerSettings Settings,
    CliEnvironment Environment,
    LocalWorker Worker,
    TimeProvider Time,
    ILoggerFactory Logs
)
{
    /// <summary>Maximum time to stop one part. The service manager should not have to wait, and no container depends on it.</summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromMilliseconds(1500);

    public string DataDirectory => Settings.DataDirectory;

    public ManagerFolder ManagerFolder => new(DataDirectory);

    public NodeRoleFile RoleFile => new(DataDirectory);

    public StoreOpener StoreOpener => new(Settings, Time, Logs);

    public DataDirectoryRestorer Restorer => new(DataDirectory, Time, Logs.CreateLogger<DataDirectoryRestorer>());

    public Task NotifyReadyAsync() => SystemdNotifier.NotifyAsync("READY=1", Environment.Variable);

    /// <inheritdoc cref="EtcdBinary.Find"/>
    public string? FindEtcd() => EtcdBinary.Find(Settings.Replication, DataDirectory);

    /// <exception cref="StoreOpenException">This machine has no etcd, or the folder is damaged.</exception>
    public EtcdSupervisor StartEtcd(ManagerFolder folder, bool isFounder = false, bool isIsolated = false)
    {
        var binary = FindEtcd() ?? throw new StoreOpenException(EtcdBinary.DescribeMissing(Settings.Replication));
        var launch = new EtcdLaunch(folder, folder.ReadMembership(), Settings.Replication, binary)
        {
            IsFounder = isFounder,
            IsIsolated = isIsolated,
        };
        return new EtcdSupervisor(launch, Time, Logs.CreateLogger<EtcdSupervisor>());
    }

    /// <returns>Why this machine cannot start an etcd member; null if it can, or needs none.</returns>
    public string? FindReplicationProblem()
    {
        // source: unix(7), with room for the copy of a recovery
        const int MaxSocketPathLength = 96;
        if (Settings.Etcd is not null)
            return null;
        if (ManagerFolder.GetPath(ManagerFolder.SocketName).Length > MaxSocketPathLength)
            return $"The path {DataDirectory} is too long for the socket of etcd. Use a shorter --data-dir.";
        return FindEtcd() is null ? EtcdBinary.DescribeMissing(Settings.Replication) : null;
    }
}
