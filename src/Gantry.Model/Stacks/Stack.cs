using System.Collections.ObjectModel;
using Gantry.Model.Configs;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Model.Stacks;

/// <summary>A deployed compose project: everything that one file set describes.</summary>
/// <param name="Name">At most 63 of <c>[a-z0-9_-]</c>, beginning with a letter or digit.</param>
/// <param name="Revision">The newest <see cref="StackRevision"/>: the desired state.</param>
/// <param name="AppliedRevision">The revision that services and networks were last derived from.</param>
public sealed record Stack(
    string Name,
    int Revision,
    int AppliedRevision,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    string UpdatedBy)
{
    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>What its revision claims exclusively: no other stack may use it, from the deploy on.</summary>
    public IReadOnlyList<ExclusiveResourceClaim> Claims { get; init => field = value ?? []; } = [];

    /// <summary>
    /// What its containers may use of their nodes, as <see cref="Privilege.Description"/> names it, because somebody who may grant it deployed
    /// it. Null: not recorded, by an earlier version.
    /// </summary>
    public IReadOnlyList<string>? GrantedAccess { get; init; }

    /// <summary>
    /// Volumes that its last deployer may use only because Gantry creates them and they lead nowhere else. A node that has another volume of
    /// such a name does not mount it. Null: deployed by an operator, or by an earlier version.
    /// </summary>
    public IReadOnlyList<string>? PlainVolumes { get; init; }

    /// <summary>Like <see cref="PlainVolumes"/>: networks that a node joins only while they are Gantry's bridges without options.</summary>
    public IReadOnlyList<string>? PlainNetworks { get; init; }

    /// <summary>The release that is under way or was rolled back; null otherwise. Written only by Reconcile.</summary>
    public StackRelease? Release { get; init; }

    /// <summary>
    /// The last revision whose services all ran when a deploy replaced it, however its own deployment had ended. Null:
    /// none is known. Written only by Reconcile.
    /// </summary>
    public int? LastWorkingRevision { get; init; }

    /// <summary>Stopped by <c>stack stop</c>; a deploy starts it again.</summary>
    public bool IsStopped { get; init; }

    /// <summary>Being removed: the record is deleted after its last task.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Together with <see cref="IsRemoved"/>: its volumes are removed too.</summary>
    public bool RemovesVolumes { get; init; }
}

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
    bool Prune = true)
    : IEncryptedObject
{
    /// <summary>The revision that <c>stack rollback</c> has copied into this one. Null: it was deployed from files.</summary>
    public int? RollbackTo { get; init; }

    /// <summary>For a rollback: its <c>pre_deploy</c> commands and other one-time jobs run again.</summary>
    public bool RunsJobs { get; init; }

    byte[] IEncryptedObject.Ciphertext => Bundle;

    string IEncryptedObject.Description => $"the files of revision {Number} of stack {Stack}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with { Bundle = ciphertext };
}

/// <summary>
/// The parsed content of compose files, with every name resolved. Created by Gantry.Compose, stored in
/// <see cref="StackRevision"/>.
/// </summary>
public sealed record StackSpec(
    string Name,
    IReadOnlyList<ServiceSpec> Services,
    IReadOnlyList<NetworkSpec> Networks,
    IReadOnlyList<VolumeSpec> Volumes)
{
    public IReadOnlyList<SecretSpec> Secrets { get; init => field = value ?? []; } = [];

    public IReadOnlyList<ConfigSpec> Configs { get; init => field = value ?? []; } = [];
}

/// <summary>Something that exists only once in the cluster and is held by one object.</summary>
/// <param name="Name">As shown in messages, for example <c>port 80/tcp</c> or <c>network shop_default</c>.</param>
/// <param name="Address">The only address that a port is published on. Null means every address.</param>
/// <param name="IsPerNode">Others may hold it too, each on a different node: a port of mode host.</param>
public sealed record ExclusiveResourceClaim(string Name, string? Address = null, bool IsPerNode = false)
{
    public bool ConflictsWith(ExclusiveResourceClaim other) =>
        Name == other.Name && !(IsPerNode && other.IsPerNode) && (Address is null || other.Address is null || Address == other.Address);

    public override string ToString() => Address is null ? Name : $"{Name} on {Address}";
}
