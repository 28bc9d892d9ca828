using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Stores a new version of a secret or config, and updates the services that use it.</summary>
internal sealed class StoreSecretOperation(StateStore store, DataKeyCipher cipher, IdGenerator ids, TimeProvider time)
{
    public ValueTask<SecretItem> RunAsync(
        SecretKind kind,
        string name,
        PutSecretRequest request,
        SecretEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var encrypted = ComposeBundleSecretReader.Encrypt(cipher, kind, name, request.Value) with
        {
            Labels = request.Labels,
        };
        if (ComposeBundleSecretReader.ValidateSize(kind, name, request.Value) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        return store.UpdateAsync(
            tx =>
            {
                SecretAccessCheck.Require(tx.State, kind, name, call.Caller, request.Stack);
                if (request.Stack is { } stack && !CrossStackReferenceFinder.BelongsTo(tx.State, stack, kind, name))
                    throw ApiProblemFactory.CreateRefused(
                        $"The {SecretKindNames.Format(kind)} {name} does not belong to stack {stack}. Choose another name, or set it by its full name and without a stack."
                    );
                var version = Apply(
                    new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids),
                    cipher,
                    encrypted,
                    condition,
                    request.Stack
                );
                return SecretItemMapper.ToChangedItem(tx, version, call.IsDryRun);
            },
            call.IsDryRun,
            ct
        );
    }

    internal static StoredSecretVersion Apply(
        ChangeContext context,
        DataKeyCipher cipher,
        EncryptedSecretValue encrypted,
        SecretEtagPrecondition condition,
        string? newOwner = null
    )
    {
        var existing = context.Tx.State.FindSecret(encrypted.Kind, encrypted.Name);
        if (condition.Check(encrypted.Kind, encrypted.Name, existing) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (SecretTemplateChecks.Validate(context.Tx.State, cipher, encrypted) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var newest = Store(context, existing, encrypted, newOwner);
        if (newest.Version == existing?.Version)
            return newest;
        context.RereadRefusedSources(newest);
        context.RecordEvent(
            EventType.SecretSet,
            $"{context.Actor} set {SecretKindNames.Format(encrypted.Kind)} {encrypted.Name} to version {newest.Version}."
        );
        return newest;
    }

    /// <summary>
    /// Stores the value as a new version, unless the newest one has it already, and gives it to the services.
    /// </summary>
    /// <param name="existing">The newest version so far; null when there is none.</param>
    /// <param name="newOwner">The stack that it belongs to if it does not exist yet.</param>
    /// <returns>The newest version.</returns>
    internal static StoredSecretVersion Store(
        ChangeContext context,
        StoredSecretVersion? existing,
        EncryptedSecretValue encrypted,
        string? newOwner = null
    )
    {
        SecretVersionSelector.Put(context, existing is null ? newOwner : existing.Stack, [encrypted]);
        var newest = context.Tx.State.FindSecret(encrypted.Kind, encrypted.Name)!;
        if (newest.Version == existing?.Version && newest.FailedIn is null)
            return newest;

        // The same value again is another attempt.
        context.Tx.Put(newest = newest with { FailedIn = null });
        if (newest.Stack is not null)
            context.Tx.Put(newest = newest with { OverridesFiles = true, IsStored = existing?.IsStored ?? true });
        foreach (
            var service in SecretConsumerFinder.FindServices(context.Tx.State, encrypted.Kind, encrypted.Name).ToList()
        )
        {
            if (
                service
                    .FileSpec.Container.GetGrants(newest.Kind)
                    .All(g => g.Source != newest.Name || g.Version == newest.Version)
            )
                continue;
            var next = service with
            {
                FileSpec = service.FileSpec with { Container = With(service.FileSpec.Container, newest) },
                Rollback = HasFailedWith(context, service, existing) ? null : service.Rollback,
                UpdatedAt = context.Now,
            };
            context.Tx.PutRevised(next, context.Now);
            context.Begin(DeploymentTrigger.Update, service);
        }

        return newest;
    }

    // The new update then takes the place of the failed one. The failure of another change stays on record.
    private static bool HasFailedWith(ChangeContext context, Service service, StoredSecretVersion? version) =>
        version?.FailedIn?.Contains(service.Stack) is true
        && context.FindLatestDeployment(service.Stack, service.Name)
            is { Service: not null, State: DeploymentState.Failed };

    private static ContainerSpec With(ContainerSpec container, StoredSecretVersion newest)
    {
        return newest.Kind == SecretKind.Config
            ? container with
            {
                Configs = UpdateMounts(container.Configs),
            }
            : container with
            {
                Secrets = UpdateMounts(container.Secrets),
            };

        IReadOnlyList<SecretOrConfigMount> UpdateMounts(IReadOnlyList<SecretOrConfigMount> mounts) =>
            [.. mounts.Select(g => g.Source == newest.Name ? g with { Version = newest.Version } : g)];
    }
}
