using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.NodeOperations;

/// <summary>What a <see cref="NodeOperation"/> does.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeOperationType>))]
public enum NodeOperationType
{
    Unrecognized = -1,
    Reboot,
    Upgrade,
    CreateExport,
    RemoveExport,
    DeployS3,
    RemoveS3,
    InitSwarm,
    JoinSwarm,
    LeaveSwarm,

    /// <summary>Removes a node that has left from the list of the Swarm manager.</summary>
    RemoveSwarmNode,
    DeploySwarmStack,
    InstallK3s,
    UninstallK3s,

    /// <summary>Deletes the Kubernetes node. For a server, K3s then also removes its etcd member.</summary>
    RemoveK3sNode,
    Import,
    UndoImport,
    MoveVolume,
    BackUpCluster,
    BackUpVolumes,
    RestoreVolumes,

    /// <summary>Restores the newest backup as a test.</summary>
    DrillBackup,

    /// <summary>Checks a repository, and frees the space of expired backups.</summary>
    MaintainRepository,
    SyncStandby,
    FailOverVolume,

    /// <summary>Copies the volumes of a stack at one moment, and holds the copies until its backups have uploaded them.</summary>
    SnapshotStack,

    /// <summary>Builds the images of a commit, and deploys it.</summary>
    BuildCommit,

    /// <summary>Passes the dump of a backup to a command in a container.</summary>
    LoadDump,
}
