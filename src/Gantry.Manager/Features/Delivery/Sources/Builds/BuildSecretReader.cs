using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Registries;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Reads all that a build gets of the cluster: the values of <c>build.secrets</c>, and the registry logins.</summary>
internal sealed class BuildSecretReader(
    StateStore store,
    DataKeyCipher cipher,
    ComposeBundleSecretReader files,
    NodeClient nodeClient,
    TimeProvider time
)
{
    /// <param name="built">The services that are built.</param>
    /// <param name="bundle">With all variables, also the stored ones.</param>
    /// <returns>The values by the names of their secrets.</returns>
    /// <exception cref="ChangeRefusedException">A value is missing, or the caller may not use it.</exception>
    public async Task<Dictionary<string, byte[]>> ReadAsync(
        StackSpec stack,
        IEnumerable<ServiceSpec> built,
        Bundle bundle,
        Caller caller,
        CancellationToken ct
    )
    {
        var names = built.SelectMany(service => service.Build!.Secrets).Select(secret => secret.Source).ToHashSet();

        // The rules for secrets are those of a service that mounts them.
        var container = new ContainerSpec("")
        {
            Secrets = [.. names.Select(name => new SecretOrConfigMount(name, name))],
        };
        var user = new StackSpec(stack.Name, [new ServiceSpec("build", container)], [], [])
        {
            Secrets = [.. stack.Secrets.Select(secret => secret with { GeneratedLength = null })],
        };
        var state = store.Current;
        if (caller.CheckCrossStackAccess(CrossStackReferenceFinder.Find(state, user)) is { } forbidden)
            throw new ChangeRefusedException(forbidden);

        List<string> problems = [];
        var values = await files.ReadAsync(user, bundle, problems, ct);
        problems.AddRange(SecretVersionSelector.Validate(state, user, values));
        if (problems.Count > 0)
            throw new ChangeRefusedException(string.Join(' ', problems));

        return names.ToDictionary(
            name => name,
            name =>
                cipher.Open(
                    values.FirstOrDefault(value => value.Name == name)?.Sealed
                        ?? state.FindSecret(SecretKind.Secret, name)!.Sealed
                )
        );
    }

    /// <summary>Returns Docker's configuration with the logins that the pulls of a stack use.</summary>
    public BuilderDockerConfig CreateDockerConfig(string stack)
    {
        var state = store.Current;

        // The stack's login comes second, because it may be the token of a CI job that can read only one repository.
        var logins = state
            .GetAll<StoredRegistryLogin>()
            .Where(stored => stored.Stack is null || stored.Stack == stack)
            .OrderBy(stored => stored.Stack is not null)
            .Select(stored => EncryptedRegistryLoginReader.Find(state, stored.Host, stored.Stack, cipher)!);
        return new BuilderDockerConfig([.. logins], nodeClient, time);
    }
}
