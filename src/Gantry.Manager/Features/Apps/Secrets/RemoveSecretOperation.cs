using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Secrets;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Deletes a secret or config with all its versions. Refused while a service uses it.</summary>
internal sealed class RemoveSecretOperation(StateStore store, TimeProvider time)
{
    public ValueTask<StoredSecretVersion> RunAsync(
        SecretKind kind,
        string name,
        SecretEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                SecretAccessCheck.Require(tx.State, kind, name, call.Caller);
                return Apply(tx, kind, name, condition, call.Actor, time.GetUtcNow());
            },
            call.IsDryRun,
            ct
        );

    internal static StoredSecretVersion Apply(
        Transaction tx,
        SecretKind kind,
        string name,
        SecretEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        var word = SecretKindNames.Format(kind);
        if (tx.State.FindSecret(kind, name) is not { } newest)
            throw ApiProblemFactory.CreateNotFound(SecretNotFoundMessages.Format(kind, name));
        if (condition.Check(kind, name, newest) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        var users = tx.State.FindDeclaredServices(service => SecretVersionSelector.IsUsed(service, kind, name));
        if (users.Count > 0)
            throw ApiProblemFactory.CreateRefused(
                $"The {word} {name} is used by {string.Join(", ", users)}. Remove it from the compose files of these services and deploy them first."
            );

        foreach (var version in tx.State.GetSecretVersions(kind, name).ToList())
            tx.Remove(version);
        tx.AddEvent(actor.CreateEvent(now, EventType.SecretRemoved, $"{actor} removed {word} {name}."));
        return newest;
    }
}
