using Gantry.Model.Ids;
using Gantry.Model.Secrets;

namespace Gantry.Model.Backups;

/// <summary>The restic repository of one stack in one storage. It has two keys: its own, and the recovery key.</summary>
/// <param name="Name">The stack, and a hash of the storage.</param>
/// <param name="Location">A folder of the manager, or an S3 URL; for display.</param>
/// <param name="SealedAccess">The <see cref="RepositoryAccess"/> as JSON, encrypted with the data key.</param>
public sealed record BackupRepository(string Name, string Stack, string Location, byte[] SealedAccess)
    : IEncryptedObject
{
    /// <summary>The folder of a backup storage that has the repositories of all clusters.</summary>
    public const string RootFolder = "restic";

    /// <summary>Stands for a stack in the repository of the cluster's images and project files.</summary>
    public const string Registry = "_registry";

    /// <summary>Null if it is on a manager.</summary>
    public S3Address? S3 { get; init; }

    /// <summary>The manager that has it on its disk; null if it is in S3.</summary>
    public NodeId? Manager { get; init; }

    /// <summary>The ID of the recovery key that opens it.</summary>
    public string? RecoveryKeyId { get; init; }

    /// <summary>Whether the last check that was completed has found damage.</summary>
    public bool IsDamaged { get; init; }

    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The cluster that it belongs to, if this one is a copy of that, and may only read it. Otherwise null.</summary>
    public ClusterId? Original { get; init; }

    byte[] IEncryptedObject.Ciphertext => SealedAccess;

    string IEncryptedObject.Description => $"the key of the backups in {Location}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedAccess = ciphertext,
        };
}
