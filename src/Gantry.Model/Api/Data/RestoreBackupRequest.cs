using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/backups/restore</c>.</summary>
/// <param name="Target">The ID of a backup, or the full name of a volume, a service or a stack; tried in this order.</param>
/// <param name="At">Uses the newest backups that began at or before this time. Null: now.</param>
/// <param name="As">The name of a new volume, or for several volumes that of another stack, whose data it replaces. Null: in place.</param>
/// <param name="Path">Restores only this file or folder of a volume.</param>
/// <param name="Node">Where to restore. Null: the node that has the data, or else one that can run its services.</param>
public sealed record RestoreBackupRequest(
    string Target,
    DateTimeOffset? At = null,
    string? As = null,
    string? Path = null,
    string? Node = null
)
{
    /// <summary>With <see cref="As"/>: also gives that stack the generated secrets of the services whose data it gets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CopiesSecrets { get; init; }
}

/// <summary>Body of <c>POST /v1/volumes/{volume}/failover</c>.</summary>
/// <param name="Node">Where the data goes. Null: the node of the standby copy, or else one that can run its services.</param>
/// <param name="DataFrom">The time that a dry run has returned. Older data is refused. Null: any.</param>
public sealed record VolumeFailoverRequest(string? Node = null, DateTimeOffset? DataFrom = null);

/// <summary>What a restore or a failover does, or would do.</summary>
/// <param name="Batch">Selects its operations in <c>GET /v1/operations</c>.</param>
/// <param name="Warnings">What a user must know before agreeing to it.</param>
public sealed record RestorePlan(int Batch, IReadOnlyList<RestoredVolume> Volumes, IReadOnlyList<string> Warnings)
{
    /// <summary>What it does, and the facts of the <see cref="Warnings"/> without their commands.</summary>
    public IReadOnlyList<string> Effects
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The generated secrets that the data may need, and that the other stack does not get. Null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? UncopiedSecrets { get; init; }

    /// <summary>The dangers that were not accepted. Only a dry run has any; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Danger>? Dangers { get; init; }
}

/// <summary>One volume of a <see cref="RestorePlan"/>.</summary>
/// <param name="Backup">The ID of the backup; null for a standby copy.</param>
/// <param name="DataFrom">The data has everything that was written before this time.</param>
public sealed record RestoredVolume(string Name, string Node, string? Backup, DateTimeOffset DataFrom);
