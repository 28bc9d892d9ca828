using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Secrets;

namespace Gantry.Model.NodeOperations;

/// <summary>One stored step of work that takes long. It is safe to repeat, and runs until it ends or times out.</summary>
/// <param name="Id">Counts up from 1.</param>
/// <param name="Subject">What it belongs to, for example <c>swarm/edge</c> or <c>node/two</c>.</param>
/// <param name="NodeId">The node that must be connected for it; null if it needs none in particular.</param>
/// <param name="Timeout">Counted from <see cref="QueuedAt"/>, including all waiting.</param>
public sealed record NodeOperation(int Id, NodeOperationType Type, string Subject, NodeId? NodeId, TimeSpan Timeout)
    : IEncryptedObject
{
    /// <summary>The ID of the first operation that the same request queued.</summary>
    public int Batch { get; init; }

    public NodeOperationState State { get; init; }

    public string? CreatedBy { get; init; }

    /// <summary>When it was created, or last retried by a user.</summary>
    public DateTimeOffset QueuedAt { get; init; }

    public DateTimeOffset? StartedAt { get; init; }

    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The operations that must succeed first.</summary>
    public IReadOnlyList<int> DependsOn
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Runs only if one of <see cref="DependsOn"/> does not succeed, and is deleted otherwise.</summary>
    public bool IsRollback { get; init; }

    /// <summary>Failed attempts so far.</summary>
    public int Failures { get; init; }

    /// <summary>No further attempt before this time.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>Why the last attempt failed.</summary>
    public string? Problem { get; init; }

    [Masked(QuotesContainer = true)]
    public IReadOnlyList<string> Output
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Null unless it is copying data.</summary>
    public TransferProgress? Progress { get; init; }

    /// <summary>The stack whose backup repository it uses; null if it uses none.</summary>
    public string? RepositoryStack { get; init; }

    /// <summary>The member of a resource that it is about, if it runs on another node.</summary>
    public NodeId? Member { get; init; }

    /// <summary>The name of the Swarm, for <see cref="NodeOperationType.DeploySwarmStack"/>.</summary>
    public string? Swarm { get; init; }

    /// <summary>Set for <see cref="NodeOperationType.RestoreVolumes"/>.</summary>
    public RestoreInput? Restore { get; init; }

    /// <summary>Set for <see cref="NodeOperationType.FailOverVolume"/>.</summary>
    public FailoverInput? Failover { get; init; }

    /// <summary>Set for <see cref="NodeOperationType.LoadDump"/>.</summary>
    public DumpLoad? Dump { get; init; }

    /// <summary>Set for <see cref="NodeOperationType.Import"/>.</summary>
    public ImportInput? Import { get; init; }

    /// <summary>Set once a <see cref="NodeOperationType.DrillBackup"/> has chosen a backup.</summary>
    public DrillProgress? Drill { get; init; }

    /// <summary>Set once a <see cref="NodeOperationType.SnapshotStack"/> has made its copies, or has given up.</summary>
    public StackSnapshot? Snapshot { get; init; }

    /// <summary>Set once a <see cref="NodeOperationType.Reboot"/> has begun.</summary>
    public RebootProgress? Reboot { get; init; }

    /// <summary>Input that may contain secrets, encrypted with the data key. Deleted when the operation succeeds.</summary>
    public byte[]? SealedInput { get; init; }

    public bool IsActive => State is NodeOperationState.Pending or NodeOperationState.Running;

    /// <summary>Whether it has failed or was cancelled.</summary>
    [JsonIgnore]
    public bool HasStopped => State is NodeOperationState.Failed or NodeOperationState.Cancelled;

    /// <summary>Whether it can be repeated without new checks and a new plan.</summary>
    [JsonIgnore]
    public bool CanRetry =>
        Type
            is not (
                NodeOperationType.Import
                or NodeOperationType.Upgrade
                or NodeOperationType.MoveVolume
                or NodeOperationType.SnapshotStack
                or NodeOperationType.FailOverVolume
                or NodeOperationType.BuildCommit
                or NodeOperationType.LoadDump
            );

    /// <summary>Whether it moves, backs up or restores data.</summary>
    [JsonIgnore]
    public bool CopiesData =>
        Type
            is NodeOperationType.MoveVolume
                or NodeOperationType.BackUpCluster
                or NodeOperationType.BackUpVolumes
                or NodeOperationType.SnapshotStack
                or NodeOperationType.RestoreVolumes
                or NodeOperationType.LoadDump
                or NodeOperationType.DrillBackup
                or NodeOperationType.MaintainRepository
                or NodeOperationType.SyncStandby
                or NodeOperationType.FailOverVolume;

    byte[] IEncryptedObject.Ciphertext => SealedInput ?? [];

    string IEncryptedObject.Description => $"the input of operation {Id}";

    bool IEncryptedObject.IsNeededByTasks => false;

    /// <summary>Returns the name under which the operation is stored. Names sort as IDs do.</summary>
    public static string GetKey(int id) => $"{id:D10}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedInput = ciphertext,
        };
}
