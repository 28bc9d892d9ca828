using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>
/// Stores the value of an older version of a secret or config as a new version, and updates the services that use it.
/// </summary>
internal sealed class RollBackSecretOperation(
    StateStore store,
    DataKeyCipher cipher,
    IdGenerator ids,
    TimeProvider time
)
{
    /// <param name="version">
    /// The version to restore. Null selects the latest version whose value differs from the current one.
    /// </param>
    public ValueTask<SecretItem> RunAsync(
        SecretKind kind,
        string name,
        int? version,
        SecretEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                SecretAccessCheck.Require(tx.State, kind, name, call.Caller);
                var restored = Apply(
                    new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids),
                    cipher,
                    kind,
                    name,
                    version,
                    condition
                );
                return SecretItemMapper.ToChangedItem(tx, restored, call.IsDryRun);
            },
            call.IsDryRun,
            ct
        );

    internal static StoredSecretVersion Apply(
        ChangeContext context,
        DataKeyCipher cipher,
        SecretKind kind,
        string name,
        int? version,
        SecretEtagPrecondition condition
    )
    {
        var word = SecretKindNames.Format(kind);
        var retained = context.Tx.State.GetSecretVersions(kind, name).ToList();
        if (retained.Count == 0)
            throw ApiProblemFactory.CreateNotFound(SecretNotFoundMessages.Format(kind, name));
        var current = retained[^1];
        if (condition.Check(kind, name, current) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);

        var older = version is null
            ? retained.FindLast(v => v.Fingerprint != current.Fingerprint)
            : retained.Find(v => v.Version == version);
        if (older is null)
        {
            throw ApiProblemFactory.CreateRefused(
                version is null
                    ? $"The {word} {name} has no previous version to roll back to. Set a new value with 'gantry {word} set {name} FILE'."
                    : $"Version {version} of the {word} {name} is not available. Available versions: {string.Join(", ", retained.Select(v => v.Version))}."
            );
        }

        if (older.Fingerprint == current.Fingerprint)
        {
            throw ApiProblemFactory.CreateRefused(
                older == current
                    ? $"Version {older.Version} is already the current version of the {word} {name}."
                    : $"Version {older.Version} of the {word} {name} has the same value as the current version {current.Version}."
            );
        }

        var encrypted = new EncryptedSecretValue(kind, name, older.Sealed, older.Fingerprint)
        {
            RestoredVersion = older.Version,
        };
        if (SecretTemplateChecks.Validate(context.Tx.State, cipher, encrypted) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var newest = StoreSecretOperation.Store(context, current, encrypted);
        context.RecordEvent(
            EventType.SecretSet,
            $"{context.Actor} rolled {word} {name} back to the value of version {older.Version}. The new version is {newest.Version}."
        );
        return newest;
    }
}
