using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.NodeCalls;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>Tests a registry login on a node and stores it, encrypted, for pulls.</summary>
internal sealed class StoreRegistryLoginOperation(
    StateStore store,
    DataKeyCipher cipher,
    NodeClient nodeClient,
    TimeProvider time
)
{
    /// <param name="labels">Null keeps those of the stored login.</param>
    /// <remarks>A dry run validates the request and returns what would be stored, without testing the login.</remarks>
    /// <exception cref="NodeOperationException">No worker is available to test the login.</exception>
    public async ValueTask<StoredRegistryLogin> RunAsync(
        RegistryLogin login,
        IReadOnlyDictionary<string, string>? labels,
        RegistryLoginEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        if ((ValidateHost(login.Host) ?? LabelValidator.Validate("A registry login", labels)) is { } unusable)
            throw ApiProblemFactory.CreateRefused(unusable);
        if (condition.Check(store.Current, login.Host) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (call.IsDryRun)
            return WithLabels(
                store.Current,
                new StoredRegistryLogin(login.Host, login.Username, [], time.GetUtcNow()),
                labels
            );
        if (await TryAsync(login, ct) is { } rejection)
            throw ApiProblemFactory.CreateRegistryLoginFailed(
                $"Registry {login.Host} rejected the login of {login.Username}: {rejection}"
            );

        var registry = new StoredRegistryLogin(
            login.Host,
            login.Username,
            cipher.Seal(JsonWithoutDefaults.WriteBytes(login)),
            time.GetUtcNow()
        );
        return await store.UpdateAsync(
            tx => Apply(tx, WithLabels(tx.State, registry, labels), condition, call.Actor),
            call.IsDryRun,
            ct
        );
    }

    internal static string? ValidateHost(string host) =>
        host.Length is > 0 and < 256
        && host.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or ':' or '[' or ']')
            ? null
            : $"'{host}' is not a valid registry host: use a form such as ghcr.io or localhost:5000, without a path.";

    private static StoredRegistryLogin WithLabels(
        Snapshot state,
        StoredRegistryLogin login,
        IReadOnlyDictionary<string, string>? labels
    ) => login with { Labels = labels ?? state.FindByName<StoredRegistryLogin>(login.Host)?.Labels ?? login.Labels };

    // Testing the login takes seconds: another change may have been committed meanwhile.
    private static StoredRegistryLogin Apply(
        Transaction tx,
        StoredRegistryLogin registry,
        RegistryLoginEtagPrecondition condition,
        Actor actor
    )
    {
        if (condition.Check(tx.State, registry.Host) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        tx.Put(registry);
        tx.AddEvent(
            actor.CreateEvent(
                registry.UpdatedAt,
                RegistryEventType.Login,
                $"{actor} logged in to registry {registry.Host} as {registry.Username}."
            )
        );
        return registry;
    }

    /// <returns>Why the login does not work; null when it does.</returns>
    private async Task<string?> TryAsync(RegistryLogin login, CancellationToken ct)
    {
        try
        {
            await nodeClient.CallAnyAsync(new NodeCommand.CheckLogin(login), ct);
            return null;
        }
        catch (NodeOperationException ex) when (!ex.IsTransient)
        {
            return ex.Reason;
        }
    }
}
