using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A secret or config.</summary>
/// <param name="Version">The newest version.</param>
/// <param name="Stack">The stack that it belongs to; null if it was created by hand for any stack.</param>
/// <param name="UsedBy">Full names of the services that use it.</param>
public sealed record SecretItem(
    string Name,
    int Version,
    string? Stack,
    DateTimeOffset UpdatedAt,
    string UpdatedBy,
    IReadOnlyList<string> UsedBy
)
{
    /// <summary>
    /// The content of a config, as base64. Null for a secret, and in lists. Text rather than bytes: the serializer
    /// writes missing bytes now as null and now as an empty text.
    /// </summary>
    [Masked(MaskRule.File)]
    public string? Value { get; init; }

    /// <summary>Whether it belongs to a stack whose files do not have its value.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStored { get; init; }

    /// <summary>The older version whose value the newest one has again, after a rollback. Null otherwise.</summary>
    public int? RestoredVersion { get; init; }

    /// <summary>
    /// In the response to a change: the services that are being restarted with this version, or would be in a dry run. Empty otherwise.
    /// </summary>
    public IReadOnlyList<SecretRestart> Restarts
    {
        get;
        init => field = value ?? [];
    } = [];

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>A service whose tasks are replaced to get a new version of a secret or config.</summary>
/// <param name="Service">Full name of the service.</param>
/// <param name="DeploymentId">The deployment to follow; null in a dry run.</param>
/// <param name="Stack">The stack of the service.</param>
public sealed record SecretRestart(string Service, DeploymentId? DeploymentId, string Stack);

/// <summary>A request to restore an earlier value of a secret or config.</summary>
/// <param name="Version">The version whose value is stored again; null for the last one with another value.</param>
public sealed record SecretRollbackRequest(int? Version = null);

/// <summary>A request to remove unused versions of a secret or config.</summary>
/// <param name="All">Also remove the current version if no service uses the secret or config.</param>
public sealed record SecretPruneRequest(bool All = false);

/// <summary>A request to store a value for a secret or config.</summary>
/// <param name="Value">As base64.</param>
/// <param name="Labels">Replace the labels. Null keeps them.</param>
public sealed record PutSecretRequest(
    byte[] Value,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        IReadOnlyDictionary<string, string>? Labels = null
)
{
    /// <summary>The stack that a new one belongs to, which need not exist yet. Its name must begin with <c>STACK_</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Stack { get; init; }
}
