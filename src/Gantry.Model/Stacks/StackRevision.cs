using System.Text.Json.Serialization;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Model.Stacks;

/// <summary>
/// The content of one deploy: the bundle and everything that was read from it. This is all that a deploy commits;
/// services, networks and tasks are derived from it.
/// </summary>
/// <param name="Bundle">The <see cref="Bundle"/> as JSON, compressed and encrypted: variables may hold secrets.</param>
/// <param name="Prune">False keeps services that the file no longer names.</param>
public sealed record StackRevision(
    string Stack,
    int Number,
    byte[] Bundle,
    IReadOnlyList<ServiceSpec> Services,
    IReadOnlyList<NetworkSpec> Networks,
    IReadOnlyList<VolumeSpec> Volumes,
    DateTimeOffset CreatedAt,
    string CreatedBy,
    bool Prune = true
) : IEncryptedObject
{
    /// <summary>
    /// The revision that <c>stack rollback</c> has copied into this one. Null: it was deployed from files.
    /// </summary>
    public int? RollbackTo { get; init; }

    /// <summary>Whether a rollback runs the <c>pre_deploy</c> commands and other one-time jobs again.</summary>
    public bool RunsJobs { get; init; }

    /// <summary>Whether an operator of the cluster has deployed it by hand, so that its retention of backups applies at once.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRetentionApproved { get; init; }

    /// <summary>Those of <see cref="Services"/> that were carried over, instead of being read from the files. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? KeptServices { get; init; }

    /// <summary>Whether its bundle has a <see cref="ServiceSelection"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>The names and kinds of the dangers that were accepted for it, for those that only its release meets. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? AcceptedDangers { get; init; }

    /// <summary>The earlier revision that has brought its files and code; null if it has brought them itself.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? FilesOf { get; init; }

    /// <summary>Whether it was made from the running services. It then keeps their overrides, and leaves unchanged ones alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAmendment { get; init; }

    /// <summary>Whether a service is not as the files describe it, because a rollback has changed or kept it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DiffersFromFiles { get; init; }

    /// <summary>The names of the stored variables that it was made for. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ChangedVariables { get; init; }

    /// <summary>Returns the number of the revision that has brought its files and code.</summary>
    public int GetFilesRevision() => FilesOf ?? Number;

    byte[] IEncryptedObject.Ciphertext => Bundle;

    string IEncryptedObject.Description => $"the files of revision {Number} of stack {Stack}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            Bundle = ciphertext,
        };
}
