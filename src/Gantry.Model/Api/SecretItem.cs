using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Api;

/// <summary>A secret or config.</summary>
/// <param name="Version">The newest version.</param>
/// <param name="Stack">The stack whose files define it; null if it was created by hand.</param>
/// <param name="UsedBy">Full names of the services that use it.</param>
public sealed record SecretItem(string Name, int Version, string? Stack, DateTimeOffset UpdatedAt, string UpdatedBy, IReadOnlyList<string> UsedBy)
{
    /// <summary>
    /// The content of a config, as base64. Null for a secret, and in lists. Text rather than bytes: the serializer writes
    /// missing bytes now as null and now as an empty text.
    /// </summary>
    public string? Value { get; init; }

    /// <summary>The older version whose value the newest one has again, after a rollback. Null otherwise.</summary>
    public int? RestoredVersion { get; init; }

    /// <summary>In the response to a change: the services that are being restarted with this version. Empty otherwise.</summary>
    public IReadOnlyList<SecretRestart> Restarts { get; init => field = value ?? []; } = [];

    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>A service whose tasks are replaced to get a new version of a secret or config.</summary>
/// <param name="Service">Full name of the service.</param>
/// <param name="DeploymentId">The deployment to follow.</param>
public sealed record SecretRestart(string Service, DeploymentId DeploymentId);

/// <summary>One version of a secret or config that is still kept.</summary>
/// <param name="IsCurrent">The newest version, which services get when they are deployed.</param>
/// <param name="UsedBy">Full names of the services that use this version, or still have a task with it.</param>
public sealed record SecretVersionItem(int Version, bool IsCurrent, DateTimeOffset CreatedAt, string CreatedBy, IReadOnlyList<string> UsedBy)
{
    /// <inheritdoc cref="SecretItem.RestoredVersion"/>
    public int? RestoredVersion { get; init; }
}

/// <summary>A service that uses a secret or config, with one of its tasks.</summary>
/// <param name="Service">Full name of the service.</param>
/// <param name="Version">The version that the task has; without a task, the one that the next task gets.</param>
/// <param name="TaskId">Null when the service has no task with it.</param>
/// <param name="Task">Name of the task; null when there is none.</param>
/// <param name="Node">Name of the task's node; null until it has one.</param>
/// <param name="State">State of the task; null when there is none.</param>
public sealed record SecretConsumerItem(ServiceId ServiceId, string Service, int Version, TaskId? TaskId, string? Task, string? Node, string? State)
{
    /// <summary>Identifies it in watched lists.</summary>
    [JsonIgnore]
    public string Key => KeyOf(ServiceId, TaskId);

    public static string KeyOf(ServiceId service, TaskId? task) => $"{service}/{task}";
}

/// <param name="Version">The version whose value is stored again; null for the last one with another value.</param>
public sealed record SecretRollbackRequest(int? Version = null);

/// <param name="All">Also remove the current version if no service uses the secret or config.</param>
public sealed record SecretPruneRequest(bool All = false);

/// <summary>What a prune removed.</summary>
/// <param name="Versions">The versions that were removed, in ascending order; empty when all are needed.</param>
/// <param name="IsRemoved">No version is left: the secret or config no longer exists.</param>
public sealed record SecretPruneResult(string Name, IReadOnlyList<int> Versions, bool IsRemoved);

/// <summary>What a rotation of the data key encrypted again.</summary>
/// <param name="Values">Versions of secrets and configs, registry logins, certificate keys and access keys.</param>
/// <param name="StackRevisions">Revisions of stacks, whose compose files are encrypted.</param>
public sealed record ReencryptionResult(int Values, int StackRevisions);

/// <param name="Remove">Also remove the passphrase: later starts need none.</param>
public sealed record UnlockSecretsRequest(string Passphrase, bool Remove = false);

/// <param name="Locked">Nobody has given the passphrase since the server started: what needs secrets waits or is refused.</param>
/// <param name="HasPassphrase">Every start needs the passphrase.</param>
public sealed record SecretsLockStatus(bool Locked, bool HasPassphrase);

/// <param name="Value">As base64.</param>
public sealed record PutSecretRequest(byte[] Value);
