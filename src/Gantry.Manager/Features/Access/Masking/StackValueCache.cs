using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>Keeps the <see cref="StackValues"/> of each stack until it changes, because they are read from all its revisions.</summary>
internal sealed class StackValueCache(DataKeyCipher cipher)
{
    private readonly ConditionalWeakTable<StackRevision, Entry> _byNewestRevision = [];

    public StackValues Get(Snapshot state, string stack)
    {
        var revisions = state.GetRevisions(stack).ToList();
        var services = state.GetServices(stack).ToList();
        var newest = revisions.LastOrDefault();
        var secrets = ListSecrets(state, stack, services);
        List<object> sources =
        [
            .. services.SelectMany(service => (object[])[service.FileSpec, service.Overrides]),
            .. secrets,
            state.GetEnvironment(stack).SealedVariables,
            state.GetEnvironment(BuildValueHistory.GetEnvironmentName(stack)).SealedVariables,
        ];
        if (
            newest is not null
            && _byNewestRevision.TryGetValue(newest, out var cached)
            && cached.Sources.SequenceEqual(sources, ReferenceEqualityComparer.Instance)
        )
            return cached.Values;

        var canRead = !cipher.IsLocked;
        List<ServiceSpec> specs =
        [
            .. services.Select(service => service.Spec),
            .. revisions.SelectMany(r => r.Services),
            .. services.SelectMany(service =>
                state.GetRevisions(service.Id).Select(r => service.FileSpec with { Container = r.Container })
            ),
        ];
        var values = new StackValues(
            canRead ? OpenBundles(state, stack, revisions) : [],
            specs,
            canRead ? [.. secrets.Select(TryOpen).OfType<string>()] : [],
            [.. specs.Select(spec => $"{stack}_{spec.Name}"), .. state.Nodes.Select(node => node.Name)]
        );
        if (newest is not null && canRead)
            _byNewestRevision.AddOrUpdate(newest, new Entry(sources, values));
        return values;
    }

    // A build prints variables that no revision has yet, or ever gets.
    private List<Bundle> OpenBundles(Snapshot state, string stack, List<StackRevision> revisions) =>
        [
            .. revisions.Select(TryOpen).OfType<Bundle>(),
            OpenVariables(state, stack),
            OpenVariables(state, BuildValueHistory.GetEnvironmentName(stack)),
        ];

    private Bundle OpenVariables(Snapshot state, string environment)
    {
        var isReadable =
            state.GetEnvironment(environment).SealedVariables is [_, ..] ciphertext && cipher.CanOpen(ciphertext);
        return new Bundle([], [], isReadable ? cipher.OpenVariables(state, environment) : [], []);
    }

    // A log outlives the version of a secret that its container had. A build's secrets are in no container.
    private static List<StoredSecretVersion> ListSecrets(Snapshot state, string stack, List<Service> services)
    {
        var granted = services
            .SelectMany(service => state.GetRevisions(service.Id))
            .SelectMany(revision => revision.Container.Secrets.Select(grant => grant.Source));
        var built = services
            .SelectMany(service => service.FileSpec.Build?.Secrets ?? [])
            .Select(secret => secret.Source);
        var names = granted.Concat(built).ToHashSet();
        return
        [
            .. state.Secrets.Where(secret =>
                secret.Kind == SecretKind.Secret && (secret.Stack == stack || names.Contains(secret.Name))
            ),
        ];
    }

    private string? TryOpen(StoredSecretVersion secret)
    {
        try
        {
            return Encoding.UTF8.GetString(cipher.Open(secret.Sealed));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    // Without its files, no command or label of a revision counts as literal.
    private Bundle? TryOpen(StackRevision revision)
    {
        try
        {
            return cipher.OpenBundle(revision);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private sealed record Entry(List<object> Sources, StackValues Values);
}
