using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Secrets;

/// <summary>Decides which versions of its secrets and configs a stack's services get. Pure.</summary>
internal static class SecretVersionSelector
{
    private const int MaxRetainedVersions = 10;

    /// <returns>Services with the newest versions, including those that this deploy adds.</returns>
    public static StackSpec SelectVersions(
        Snapshot state,
        StackSpec stack,
        IReadOnlyList<EncryptedSecretValue> pendingValues
    )
    {
        return stack with { Services = [.. stack.Services.Select(WithVersions)] };

        ServiceSpec WithVersions(ServiceSpec service) =>
            service.Container is { Secrets.Count: 0, Configs.Count: 0 }
                ? service
                : service with
                {
                    Container = service.Container with
                    {
                        Secrets =
                        [
                            .. service.Container.Secrets.Select(g =>
                                g.Driver is null ? g with { Version = GetVersion(SecretKind.Secret, g.Source) } : g
                            ),
                        ],
                        Configs =
                        [
                            .. service.Container.Configs.Select(g =>
                                g with
                                {
                                    Version = GetVersion(SecretKind.Config, g.Source),
                                }
                            ),
                        ],
                    },
                };

        int GetVersion(SecretKind kind, string name)
        {
            var newest = state.FindSecret(kind, name);
            var encrypted = pendingValues.FirstOrDefault(d => d.Kind == kind && d.Name == name);
            return (newest?.Version ?? 0)
                + (encrypted is not null && encrypted.Fingerprint != newest?.Fingerprint ? 1 : 0);
        }
    }

    /// <returns>One sentence for each secret or config that does not exist or belongs to another stack.</returns>
    public static IEnumerable<string> Validate(
        Snapshot state,
        StackSpec stack,
        IReadOnlyList<EncryptedSecretValue> pendingValues
    )
    {
        var external = stack
            .Secrets.Where(s => s.External)
            .Select(s => (Kind: SecretKind.Secret, s.Name))
            .Concat(stack.Configs.Where(c => c.External).Select(c => (Kind: SecretKind.Config, c.Name)));
        foreach (
            var (kind, name) in external.Where(e =>
                IsUsed(stack, e.Kind, e.Name) && state.FindSecret(e.Kind, e.Name) is null
            )
        )
            yield return $"External {SecretKindNames.Format(kind)} {name} does not exist. Create it with 'gantry {SecretKindNames.Format(kind)} set {name} FILE'.";
        foreach (var encrypted in pendingValues)
        {
            if (state.FindSecret(encrypted.Kind, encrypted.Name) is { } existing && existing.Stack != stack.Name)
                yield return $"The {SecretKindNames.Format(encrypted.Kind)} {encrypted.Name} {(existing.Stack is { } owner ? $"belongs to stack {owner}" : "was created by hand")}. Use it with 'external: true', or choose another name.";
        }
    }

    /// <summary>
    /// Whether a service or its ingress uses the secret: a build may use secrets that no container needs.
    /// </summary>
    public static bool IsUsed(StackSpec stack, SecretKind kind, string name) =>
        stack.Services.Any(s =>
            s.Container.GetGrants(kind).Any(g => g.Source == name)
            || (kind == SecretKind.Secret && s.Ingress.Any(r => r.BasicAuth == name))
        );

    /// <summary>Stores the values that are new, and removes old versions that no service can return to.</summary>
    /// <returns>Whether any value or label has changed.</returns>
    public static bool Put(ChangeContext context, string? stack, IReadOnlyList<EncryptedSecretValue> pendingValues)
    {
        var hasChanged = false;
        foreach (var encrypted in pendingValues)
        {
            var newest = context.Tx.State.FindSecret(encrypted.Kind, encrypted.Name);
            if (newest?.Fingerprint == encrypted.Fingerprint)
            {
                // Changing only labels creates no new version, because no task needs to be replaced.
                if (
                    encrypted.Labels is not { } labels
                    || labels
                        .OrderBy(l => l.Key, StringComparer.Ordinal)
                        .SequenceEqual(newest.Labels.OrderBy(l => l.Key, StringComparer.Ordinal))
                )
                    continue;
                context.Tx.Put(newest with { Labels = labels });
                hasChanged = true;
                continue;
            }

            hasChanged = true;
            context.Tx.Put(
                new StoredSecretVersion(
                    encrypted.Kind,
                    encrypted.Name,
                    (newest?.Version ?? 0) + 1,
                    encrypted.Sealed,
                    encrypted.Fingerprint,
                    context.Now,
                    context.Actor.Name
                )
                {
                    Stack = stack,
                    RestoredVersion = encrypted.RestoredVersion,
                    Labels = encrypted.Labels ?? newest?.Labels ?? new Dictionary<string, string>(),
                }
            );
            foreach (
                var old in context
                    .Tx.State.GetSecretVersions(encrypted.Kind, encrypted.Name)
                    .SkipLast(MaxRetainedVersions)
                    .Where(v => !IsUsed(context.Tx.Base, v))
                    .ToList()
            )
                context.Tx.Remove(old);
        }

        return hasChanged;
    }

    private static bool IsUsed(Snapshot state, StoredSecretVersion secret) =>
        state
            .Services.SelectMany(s => state.GetRevisions(s.Id))
            .Any(r =>
                r.Container.GetGrants(secret.Kind).Any(g => g.Source == secret.Name && g.Version == secret.Version)
            );
}
