using Gantry.Manager.Changes;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Registries;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>Deletes the login of a registry. Images that are already present keep running.</summary>
internal sealed class RemoveRegistryLoginOperation(StateStore store, TimeProvider time)
{
    public ValueTask<StoredRegistryLogin> RunAsync(
        string host,
        RegistryLoginEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, host, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static StoredRegistryLogin Apply(
        Transaction tx,
        string host,
        RegistryLoginEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (tx.State.FindByName<StoredRegistryLogin>(host) is not { } registry)
            throw ApiProblemFactory.CreateNotFound(
                $"No login for registry '{host}' found. List logins with 'gantry registry ls'."
            );
        if (condition.Check(tx.State, host) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);

        tx.Remove(registry);
        tx.AddEvent(
            actor.CreateEvent(now, RegistryEventType.Removed, $"{actor} removed the login for registry {host}.")
        );
        return registry;
    }
}
