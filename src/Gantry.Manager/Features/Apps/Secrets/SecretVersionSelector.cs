using Gantry.Manager.Changes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Decides which versions of its secrets and configs a stack's services get. Pure.</summary>
internal static class SecretVersionSelector
{
    private const int MaxRetainedVersions = 10;

    /// <param name="isAmendment">Services keep their versions, except of the values that the deploy brings.</param>
    /// <returns>Services with the current versions, or those that this deploy adds.</returns>
    public static StackSpec SelectVersions(
        Snapshot state,
        StackSpec stack,
        IReadOnlyList<EncryptedSecretValue> pendingValues,
        bool isAmendment = false
    )
    {
        var declared = new Lazy<DeclaredStack>(() => DeclaredStack.Read(state, stack.Name));
        return stack with
        {
            Services =
            [
                .. stack.Services.Select(service =>
                    WithVersions(service, (kind, grant) => GetVersion(service, kind, grant))
                ),
            ],
        };

        int GetVersion(ServiceSpec service, SecretKind kind, SecretOrConfigMount grant)
        {
            var newest = state.FindSecret(kind, grant.Source);
            var brought = pendingValues.FirstOrDefault(value => (value.Kind, value.Name) == (kind, grant.Source));
            if (brought is not null && (newest is null || !brought.IsInitial))
                return GetVersionFor(state, brought);
            var deployed = isAmendment || HasFailedIn(newest, stack.Name) ? declared.Value.Find(service.Name) : null;
            return FindVersion(deployed, kind, grant) ?? newest?.Version ?? 0;
        }
    }

    private static bool HasFailedIn(StoredSecretVersion? version, string stack) =>
        version?.FailedIn?.Contains(stack) is true;

    /// <summary>Gives a spec the versions that another has, which 'secret set' changes without a revision.</summary>
    public static ServiceSpec CopyVersions(ServiceSpec spec, ServiceSpec other) =>
        WithVersions(spec, (kind, grant) => FindVersion(other, kind, grant) ?? grant.Version);

    /// <summary>Gives an earlier spec today's versions of the values that no file of its stack has: they are no part of a release.</summary>
    public static ServiceSpec KeepStoredValues(Snapshot state, string stack, ServiceSpec earlier) =>
        WithVersions(earlier, (kind, grant) =>
        {
            var newest = state.FindSecret(kind, grant.Source);
            if (newest is null || (newest.Stack == stack && !newest.IsStored))
                return grant.Version;

            return FindVersion(state.FindService(stack, earlier.Name), kind, grant) ?? newest.Version;
        });

    private static int? FindVersion(Service? service, SecretKind kind, SecretOrConfigMount grant) =>
        service is null ? null : FindVersion(service.FileSpec, kind, grant);

    private static int? FindVersion(ServiceSpec spec, SecretKind kind, SecretOrConfigMount grant) =>
        spec.Container.GetGrants(kind).FirstOrDefault(own => own.Source == grant.Source)?.Version;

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
        foreach (var secret in stack.Secrets.Where(s => s is { IsStored: true, GeneratedLength: null }))
        {
            if (
                IsUsed(stack, SecretKind.Secret, secret.Name)
                && state.FindSecret(SecretKind.Secret, secret.Name) is null
            )
                yield return DescribeMissingValue(state, stack, secret);
        }

        foreach (var encrypted in pendingValues)
        {
            if (state.FindSecret(encrypted.Kind, encrypted.Name) is { } existing && existing.Stack != stack.Name)
                yield return $"The {SecretKindNames.Format(encrypted.Kind)} {encrypted.Name} {(existing.Stack is { } owner ? $"belongs to stack {owner}" : "was created by hand")}. Use it with 'external: true', or choose another name.";
        }
    }

    /// <summary>Lists the secrets that services need, and whose values a user must store.</summary>
    public static List<string> ListMissingSecrets(Snapshot state, StackSpec stack) =>
        [
            .. from secret in stack.Secrets
            where secret is { External: true } or { IsStored: true, GeneratedLength: null }
            where
                IsUsed(stack, SecretKind.Secret, secret.Name)
                && state.FindSecret(SecretKind.Secret, secret.Name) is null
            select secret.Name,
        ];

    /// <summary>
    /// Whether a service or its ingress uses the secret: a build may use secrets that no container needs.
    /// </summary>
    public static bool IsUsed(StackSpec stack, SecretKind kind, string name) =>
        stack.Services.Any(service => IsUsed(service, kind, name));

    public static bool IsUsed(ServiceSpec service, SecretKind kind, string name) =>
        service.Container.GetGrants(kind).Any(mount => mount.Source == name)
        || (kind == SecretKind.Secret && service.Ingress.Any(route => route.BasicAuth == name));

    /// <summary>Records for each secret of the stack whether its files still have the value.</summary>
    public static void MarkStored(Transaction tx, StackSpec stack)
    {
        foreach (var secret in stack.Secrets.Where(s => !s.External && IsUsed(stack, SecretKind.Secret, s.Name)))
        {
            var current = tx.State.FindSecret(SecretKind.Secret, secret.Name);
            if (current?.Stack == stack.Name && current.IsStored != secret.IsStored)
                tx.Put(current with { IsStored = secret.IsStored });
        }
    }

    /// <summary>Stores the values that are new, and removes old versions that no service can return to.</summary>
    /// <returns>Whether any value or label has changed.</returns>
    public static bool Put(ChangeContext context, string? stack, IReadOnlyList<EncryptedSecretValue> pendingValues)
    {
        var hasChanged = false;
        foreach (var encrypted in pendingValues)
        {
            if (FindStored(context.Tx.State, encrypted) is not { } stored)
            {
                Add(context, stack, encrypted);
                hasChanged = true;
            }
            // Changing only labels creates no new version, because no task needs to be replaced.
            else if (
                encrypted is { IsForCommand: false, Labels: { } labels }
                && !labels.ToHashSet().SetEquals(stored.Labels)
            )
            {
                context.Tx.Put(stored with { Labels = labels });
                hasChanged = true;
            }
        }

        return hasChanged;
    }

    /// <summary>Says how all previews of a stack get a value for a secret that has <c>stored: true</c>.</summary>
    public static string AdviseForPreviews(string parent) =>
        $"For all previews, replace the secret in {StackPreview.FileName} by '!override {{x-gantry: {{generate: 32}}}}', or by '!override {{environment: NAME}}' with: gantry env set -p {parent} --previews NAME";

    private static string DescribeMissingValue(Snapshot state, StackSpec stack, SecretSpec secret)
    {
        var command = $"gantry secret set {FormatArguments(stack, secret)}";
        return state.FindStack(stack.Name)?.Preview is { } preview
            ? $"The secret {secret.Name} has no value yet. Set it for this preview with '{command}'. {AdviseForPreviews(preview.Parent)}"
            : $"The secret {secret.Name} has no value yet. Set it with: {command}";
    }

    private static string FormatArguments(StackSpec stack, SecretSpec secret) =>
        secret.Name.StartsWith($"{stack.Name}_", StringComparison.Ordinal)
            ? $"{secret.Name[(stack.Name.Length + 1)..]} -p {stack.Name}"
            : secret.Name;

    private static void Add(ChangeContext context, string? stack, EncryptedSecretValue encrypted)
    {
        var (tx, kind, name) = (context.Tx, encrypted.Kind, encrypted.Name);
        var current = tx.State.FindSecret(kind, name);
        tx.Put(
            new StoredSecretVersion(
                kind,
                name,
                GetNextVersion(tx.State, encrypted),
                encrypted.Sealed,
                encrypted.Fingerprint,
                context.Now,
                context.Actor.Name
            )
            {
                Stack = stack,
                IsStored = encrypted.IsInitial || current?.IsStored == true,
                RestoredVersion = encrypted.RestoredVersion,
                Labels = encrypted.Labels ?? current?.Labels ?? new Dictionary<string, string>(),
                IsForCommand = encrypted.IsForCommand && current is not null,
            }
        );

        // The versions of commands must displace none of the stack's.
        var unused = tx
            .State.GetSecretVersions(kind, name)
            .GroupBy(version => version.IsForCommand)
            .SelectMany(versions => versions.SkipLast(MaxRetainedVersions))
            .Where(version => !IsUsed(tx.Base, version));
        foreach (var old in unused.ToList())
            tx.Remove(old);
    }

    /// <returns>The version that has the value already, and can be used for it; null if it needs a new one.</returns>
    private static StoredSecretVersion? FindStored(Snapshot state, EncryptedSecretValue encrypted)
    {
        var current = state.FindSecret(encrypted.Kind, encrypted.Name);
        if (encrypted.IsInitial)
            return current;
        return state
            .GetSecretVersions(encrypted.Kind, encrypted.Name)
            .Where(version => version.Version == current?.Version || (version.IsForCommand && encrypted.IsForCommand))
            .FirstOrDefault(version => version.Fingerprint == encrypted.Fingerprint);
    }

    private static int GetVersionFor(Snapshot state, EncryptedSecretValue encrypted) =>
        FindStored(state, encrypted)?.Version ?? GetNextVersion(state, encrypted);

    private static int GetNextVersion(Snapshot state, EncryptedSecretValue encrypted) =>
        (state.GetSecretVersions(encrypted.Kind, encrypted.Name).LastOrDefault()?.Version ?? 0) + 1;

    private static ServiceSpec WithVersions(
        ServiceSpec service,
        Func<SecretKind, SecretOrConfigMount, int> getVersion
    ) =>
        service.Container is { Secrets.Count: 0, Configs.Count: 0 }
            ? service
            : service with
            {
                Container = service.Container with
                {
                    Secrets =
                    [
                        .. service.Container.Secrets.Select(g =>
                            g.Driver is null ? g with { Version = getVersion(SecretKind.Secret, g) } : g
                        ),
                    ],
                    Configs =
                    [
                        .. service.Container.Configs.Select(g => g with { Version = getVersion(SecretKind.Config, g) }),
                    ],
                },
            };

    private static bool IsUsed(Snapshot state, StoredSecretVersion secret) =>
        state
            .Services.SelectMany(s => state.GetRevisions(s.Id))
            .Any(r =>
                r.Container.GetGrants(secret.Kind).Any(g => g.Source == secret.Name && g.Version == secret.Version)
            );
}
