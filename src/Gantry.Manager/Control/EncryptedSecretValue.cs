using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Control;

/// <summary>A value for a secret or config that a deploy brings along, encrypted.</summary>
internal sealed record EncryptedSecretValue(SecretKind Kind, string Name, byte[] Sealed, string Fingerprint)
{
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="StoredSecretVersion.RestoredVersion"/>
    public int? RestoredVersion { get; init; }
}

/// <summary>Reads the values of a deploy's secrets and configs from its bundle.</summary>
internal sealed class ComposeBundleSecretReader(DataKeyCipher box)
{
    /// <summary>As in Swarm: larger files belong into an image or a volume.</summary>
    private const int MaxSecretBytes = 500 * 1024;
    private const int MaxConfigBytes = 1000 * 1024;

    /// <param name="problems">Gets one sentence for each value that is missing or too large.</param>
    public IReadOnlyList<EncryptedSecretValue> Read(StackSpec stack, Bundle bundle, List<string> problems)
    {
        var drafts = new List<EncryptedSecretValue>();
        foreach (var secret in stack.Secrets.Where(s => s is { External: false, Driver: null } && SecretVersionSelector.IsUsed(stack, SecretKind.Secret, s.Name)))
            Add(SecretKind.Secret, secret.Name, ValueOf(secret.File, secret.Environment, content: null), secret.Labels);
        foreach (var config in stack.Configs.Where(c => !c.External && SecretVersionSelector.IsUsed(stack, SecretKind.Config, c.Name)))
            Add(SecretKind.Config, config.Name, ValueOf(config.File, config.Environment, config.Content), config.Labels);
        return drafts;

        void Add(SecretKind kind, string name, (byte[]? Value, string Source) found, IReadOnlyDictionary<string, string> labels)
        {
            var noun = SecretKindNames.Of(kind);
            if (found.Value is null)
                problems.Add($"The value of {noun} {name} is missing: {found.Source}.");
            else if (TooLarge(kind, name, found.Value) is { } problem)
                problems.Add(problem);
            else
                drafts.Add(Draft(kind, name, found.Value) with { Labels = labels });
        }

        (byte[]?, string) ValueOf(string? file, string? variable, string? content)
        {
            if (content is not null)
                return (System.Text.Encoding.UTF8.GetBytes(content), "");
            if (variable is not null)
                return (bundle.Variables.TryGetValue(variable, out var value) ? System.Text.Encoding.UTF8.GetBytes(value) : null, $"the environment variable {variable} is not set");
            return (FileOf(bundle, file)?.Bytes(), $"the file {file} was not uploaded");
        }
    }

    /// <returns>For people; null when the value is small enough.</returns>
    public static string? TooLarge(SecretKind kind, string name, byte[] value) =>
        (kind == SecretKind.Config ? MaxConfigBytes : MaxSecretBytes) is var limit && value.Length > limit
            ? $"The {SecretKindNames.Of(kind)} {name} has {value.Length} bytes; the limit is {limit}. Put large files into an image or a volume."
            : null;

    public EncryptedSecretValue Draft(SecretKind kind, string name, byte[] value) => new(kind, name, box.Seal(value), box.Fingerprint(value));

    // Compose files say ./nginx.conf for what people call nginx.conf.
    private static BundleFile? FileOf(Bundle bundle, string? path)
    {
        return bundle.Files.FirstOrDefault(f => Plain(f.Path) == Plain(path));

        static string? Plain(string? path) => path?.StartsWith("./", StringComparison.Ordinal) is true ? path[2..] : path;
    }
}

/// <summary>Decides which versions of its secrets and configs a stack's services get. Pure.</summary>
internal static class SecretVersionSelector
{
    private const int VersionsKept = 10;

    /// <returns>Services with the newest versions, including those that this deploy adds.</returns>
    public static StackSpec Chosen(Snapshot state, StackSpec stack, IReadOnlyList<EncryptedSecretValue> drafts)
    {
        return stack with { Services = [.. stack.Services.Select(Of)] };

        ServiceSpec Of(ServiceSpec service) => service.Container is { Secrets.Count: 0, Configs.Count: 0 } ? service : service with
        {
            Container = service.Container with
            {
                Secrets = [.. service.Container.Secrets.Select(g => g.Driver is null ? g with { Version = VersionOf(SecretKind.Secret, g.Source) } : g)],
                Configs = [.. service.Container.Configs.Select(g => g with { Version = VersionOf(SecretKind.Config, g.Source) })],
            },
        };

        int VersionOf(SecretKind kind, string name)
        {
            var newest = state.FindSecret(kind, name);
            var draft = drafts.FirstOrDefault(d => d.Kind == kind && d.Name == name);
            return (newest?.Version ?? 0) + (draft is not null && draft.Fingerprint != newest?.Fingerprint ? 1 : 0);
        }
    }

    /// <returns>One sentence for each secret or config that does not exist or belongs to another stack.</returns>
    public static IEnumerable<string> Problems(Snapshot state, StackSpec stack, IReadOnlyList<EncryptedSecretValue> drafts)
    {
        var external = stack.Secrets.Where(s => s.External).Select(s => (Kind: SecretKind.Secret, s.Name))
            .Concat(stack.Configs.Where(c => c.External).Select(c => (Kind: SecretKind.Config, c.Name)));
        foreach (var (kind, name) in external.Where(e => IsUsed(stack, e.Kind, e.Name) && state.FindSecret(e.Kind, e.Name) is null))
            yield return $"External {SecretKindNames.Of(kind)} {name} does not exist. Create it with 'gantry {SecretKindNames.Of(kind)} set {name} FILE'.";
        foreach (var draft in drafts)
        {
            if (state.FindSecret(draft.Kind, draft.Name) is { } known && known.Stack != stack.Name)
                yield return $"The {SecretKindNames.Of(draft.Kind)} {draft.Name} {(known.Stack is { } owner ? $"belongs to stack {owner}" : "was created by hand")}. Use it with 'external: true', or choose another name.";
        }
    }

    /// <summary>Whether a service gets it, or its ingress: a build may use secrets that no container needs.</summary>
    public static bool IsUsed(StackSpec stack, SecretKind kind, string name) =>
        stack.Services.Any(s => s.Container.GrantsOf(kind).Any(g => g.Source == name) || (kind == SecretKind.Secret && s.Ingress.Any(r => r.BasicAuth == name)));

    /// <summary>Stores the values that are new, and removes old versions that no service can return to.</summary>
    /// <returns>Whether any value or label has changed.</returns>
    public static bool Put(ChangeContext context, string? stack, IReadOnlyList<EncryptedSecretValue> drafts)
    {
        var hasChanged = false;
        foreach (var draft in drafts)
        {
            var newest = context.Tx.State.FindSecret(draft.Kind, draft.Name);
            if (newest?.Fingerprint == draft.Fingerprint)
            {
                // Labels alone make no new version: nothing needs to be replaced for them.
                if (draft.Labels is not { } labels || labels.OrderBy(l => l.Key, StringComparer.Ordinal).SequenceEqual(newest.Labels.OrderBy(l => l.Key, StringComparer.Ordinal)))
                    continue;
                context.Tx.Put(newest with { Labels = labels });
                hasChanged = true;
                continue;
            }

            hasChanged = true;
            context.Tx.Put(new StoredSecretVersion(draft.Kind, draft.Name, (newest?.Version ?? 0) + 1, draft.Sealed, draft.Fingerprint, context.Now, context.Actor.Name)
            {
                Stack = stack,
                RestoredVersion = draft.RestoredVersion,
                Labels = draft.Labels ?? newest?.Labels ?? new Dictionary<string, string>(),
            });
            foreach (var old in context.Tx.State.VersionsOf(draft.Kind, draft.Name).SkipLast(VersionsKept).Where(v => !IsUsed(context.Tx.Base, v)).ToList())
                context.Tx.Remove(old);
        }

        return hasChanged;
    }

    private static bool IsUsed(Snapshot state, StoredSecretVersion secret) =>
        state.Services.SelectMany(s => state.RevisionsOf(s.Id)).Any(r => r.Container.GrantsOf(secret.Kind).Any(g => g.Source == secret.Name && g.Version == secret.Version));
}
