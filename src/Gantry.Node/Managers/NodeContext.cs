using Gantry.Nodes.Platform;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Nodes.Workers;
using Gantry.Store;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Managers;

/// <summary>What all roles of a node's process share.</summary>
internal sealed record NodeContext(ServerSettings Settings, NodePlatform Platform, LocalWorker Worker)
{
    public TimeProvider Time => Platform.Time;

    public ILoggerFactory Logs => Platform.Logs;

    public string Version => Platform.Process.Version;

    public string DataDirectory => Settings.DataDirectory;

    public ManagerFolder ManagerFolder => new(DataDirectory);

    public NodeRoleFile RoleFile => new(DataDirectory);

    public StoreOpener StoreOpener => new(Settings, Time, Logs);

    public DataDirectoryRestorer Restorer =>
        new(DataDirectory, Version, Time, Logs.CreateLogger<DataDirectoryRestorer>())
        {
            NodeName = Settings.Name,
            Engine = Settings.HasWorker ? Platform.Engine : null,
        };

    /// <summary>Call it when the node has begun to serve, and again after a change of its role.</summary>
    public Task CompleteStartAsync()
    {
        // Not earlier, because a start that is refused must leave the data directory as it is.
        if (!Platform.Process.IsOnTrial)
            DataDirectoryMigrator.Create(DataDirectory, Logs).SaveVersion();
        return Platform.Process.NotifyReadyAsync();
    }

    /// <summary>Returns how full the disk of the data directory is, from 0 to 1; null if that is unknown.</summary>
    public double? GetDiskShare() => HostDiskUsageReader.GetUsedShare(DataDirectory);

    /// <inheritdoc cref="EtcdBinary.Find"/>
    public string? FindEtcd() => Platform.Etcd.FindBinary(Settings.Replication, DataDirectory);

    /// <exception cref="StoreOpenException">This machine has no etcd, or the folder is damaged.</exception>
    public EtcdSupervisor StartEtcd(
        ManagerFolder folder,
        bool isFounder = false,
        bool isIsolated = false,
        HttpsManagerClient? client = null
    )
    {
        var binary = FindEtcd() ?? throw new StoreOpenException(EtcdBinary.DescribeMissing(Settings.Replication));
        var launch = new EtcdLaunch(folder, folder.ReadMembership(), Settings.Replication, binary)
        {
            IsFounder = isFounder,
            IsIsolated = isIsolated,
            CurrentPeerUrl = Settings.PeerUrl,
            RequestAdmissionAsync = client is null
                ? null
                : (peer, ct) => PeerPortFilter.RequestAdmissionAsync(client.Dialer, client.Credentials, peer, Time, ct),
        };
        return new EtcdSupervisor(Platform.Etcd, launch, Time, Logs.CreateLogger<EtcdSupervisor>());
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
