using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Secrets;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>
/// Removes the versions of a secret or config that no task uses. The current version stays, unless all are unused and
/// asked for.
/// </summary>
internal sealed class PruneSecretVersionsOperation(StateStore store, TimeProvider time)
{
    /// <param name="all">Also remove the current version if no service uses it.</param>
    public ValueTask<SecretPruneResult> RunAsync(
        SecretKind kind,
        string name,
        bool all,
        SecretEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(tx => Apply(tx, kind, name, all, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static SecretPruneResult Apply(
        Transaction tx,
        SecretKind kind,
        string name,
        bool all,
        SecretEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (tx.State.FindSecret(kind, name) is not { } current)
            throw ApiProblemFactory.CreateNotFound(SecretNotFoundMessages.Format(kind, name));
        if (condition.Check(kind, name, current) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);

        var needed = SecretConsumerFinder.GetNeededVersions(tx.State, kind, name);

        // The volumes of a stack that is down or removed may be useless without its stored secrets.
        var isRemoved = all && needed.Count == 0 && !current.IsStored;
        var old = tx
            .State.GetSecretVersions(kind, name)
            .Where(v => isRemoved || (v != current && !needed.Contains(v.Version)))
            .ToList();
        foreach (var version in old)
            tx.Remove(version);
        var numbers = string.Join(", ", old.Select(v => v.Version));
        if (old.Count > 0)
            tx.AddEvent(
                actor.CreateEvent(
                    now,
                    EventType.SecretRemoved,
                    isRemoved
                        ? $"{actor} removed {SecretKindNames.Format(kind)} {name}."
                        : $"{actor} removed old versions of {SecretKindNames.Format(kind)} {name}: {numbers}."
                )
            );
        return new SecretPruneResult(name, [.. old.Select(v => v.Version)], isRemoved);
    }
}
