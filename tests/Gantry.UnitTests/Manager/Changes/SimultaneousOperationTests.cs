using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Hosting;
using Gantry.Manager.Transport;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Users;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Changes;

/// <summary>
/// Every pair of operations, in both orders: both begin on one durable state, and the rules between objects hold.
/// </summary>
public sealed class SimultaneousOperationTests : IDisposable
{
    private static readonly RequestContext Call = new(new Caller("ann", AccessLevel.Admin));

    private static readonly Dictionary<string, Func<ServiceProvider, Task>> Operations = new()
    {
        ["join a"] = api => JoinAsync(api, token: 1, "a"),
        ["join a with another token"] = api => JoinAsync(api, token: 2, "a"),
        ["join b"] = api => JoinAsync(api, token: 3, "b"),
        ["remove an admin"] = async api => await api.GetRequiredService<UserOperations>().RemoveAsync("ann", Call, Ct),
        ["demote the other admin"] = async api =>
            await api.GetRequiredService<UserOperations>()
                .StoreAsync("bob", new([new(Role.Viewer)], []), default, Call, Ct),
        ["demote the group of admins"] = async api =>
            await api.GetRequiredService<UserOperations>()
                .StoreGroupAsync("admins", new([new(Role.Viewer)]), default, Call, Ct),
        ["create a token"] = async api =>
            await api.GetRequiredService<CredentialOperations>()
                .CreateAsync("ann", new(CredentialKind.Token, "ci"), Call, Ct),
        ["add a member"] = async api =>
            await api.GetRequiredService<UserOperations>().StoreAsync("eve", new(Groups: ["empty"]), default, Call, Ct),
        ["remove the group"] = async api =>
            await api.GetRequiredService<UserOperations>().RemoveGroupAsync("empty", Call, Ct),
        ["remove the secret"] = async api =>
            await api.GetRequiredService<RemoveSecretOperation>()
                .RunAsync(SecretKind.Secret, "key", new(null, false), Call, Ct),
        ["remove the certificate"] = async api =>
            await api.GetRequiredService<RemoveCertificateOperation>().RunAsync("site", Call, Ct),
        ["use the secret"] = api => DeployAsync(api, "a", "secrets: [key]", "secrets: {key: {external: true}}"),
        ["use the certificate"] = api =>
            DeployAsync(api, "b", "x-gantry: {ingress: {host: a.test, port: 80, tls: site}}"),
        ["publish a port"] = api => DeployAsync(api, "c", "ports: ['8080:80']"),
        ["publish it too"] = api => DeployAsync(api, "d", "ports: ['8080:81']"),
        ["take a service name"] = api => DeployAsync(api, "g_eu", ""),
        ["take it from another stack"] = api => DeployAsync(api, "g", "", name: "eu_web"),
        ["take a subnet"] = api =>
            DeployAsync(api, "e", "", "networks: {default: {ipam: {config: [{subnet: 172.30.0.0/16}]}}}"),
        ["take a part of it"] = api =>
            DeployAsync(api, "f", "", "networks: {default: {ipam: {config: [{subnet: 172.30.1.0/24}]}}}"),
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-pairs-");

    public static TheoryData<string> Names => [.. Operations.Keys];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Concurrent_operations_cannot_jointly_violate_an_invariant(string first)
    {
        foreach (var second in Operations.Keys)
        {
            var (disk, flush) = (new SlowDiskBackend(), new TaskCompletionSource());
            await using var store = await OpenAsync(disk);
            var (api, before) = (CreateOperations(store), store.Current.Revision);
            disk.Flush = flush.Task;

            var both = Task.WhenAll(TryAsync(first, api), TryAsync(second, api));
            flush.SetResult();
            await both;

            Assert.NotEqual(before, store.Current.Revision);
            Assert.Empty(CheckRules(store.Current).Where(rule => !rule.Value).Select(rule => $"{second}: {rule.Key}"));
        }
    }

    [Fact]
    public async Task No_response_is_based_on_an_unsaved_change()
    {
        var (disk, flush) = (new SlowDiskBackend(), new TaskCompletionSource());
        await using var store = await OpenAsync(disk);
        disk.Flush = flush.Task;

        var removal = store.UpdateAsync(tx => tx.Remove(StoredObjectKey.FromName<User>("ann")), Ct).AsTask();
        var lookup = store.UpdateAsync(tx => tx.State.FindUser("ann"), Ct);
        var check = store.UpdateAsync(
            tx => tx.State.FindUser("ann") ?? throw ApiProblemFactory.CreateNotFound("ann"),
            Ct
        );
        flush.SetException(new StoreUnavailableException(StoreFailureReason.Full, "The disk is full."));

        await Assert.ThrowsAsync<StoreUnavailableException>(() => removal);
        Assert.NotNull(await lookup);
        Assert.NotNull(await check);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task TryAsync(string operation, ServiceProvider api)
    {
        try
        {
            await Operations[operation](api);
        }
        catch (ApiProblemException)
        {
            // A refusal is how an operation keeps a rule.
        }
    }

    private static Dictionary<string, bool> CheckRules(Snapshot state)
    {
        var revisions = state.Stacks.Select(stack => state.FindStackRevision(stack.Name, stack.Revision)!).ToList();
        var services = revisions.SelectMany(revision => revision.Services).ToList();
        var roles = state.Users.SelectMany(user =>
            user.Roles.Concat(user.Groups.SelectMany(name => state.FindUserGroup(name)?.Roles ?? []))
        );
        return new()
        {
            ["ranges are unique"] = state.Nodes.CountBy(node => node.Index).All(same => same.Value == 1),
            ["node names are unique"] = state.Nodes.CountBy(node => node.Name).All(same => same.Value == 1),
            ["a join token is used once"] = state
                .Nodes.CountBy(node => $"{node.JoinedWith}")
                .All(same => same.Value == 1),
            ["an admin is left"] = roles.Contains(new RoleGrant(Role.Admin)),
            ["groups exist"] = state
                .Users.SelectMany(user => user.Groups)
                .All(name => state.FindUserGroup(name) is not null),
            ["tokens have users"] = state.Credentials.All(token => state.FindUser(token.User) is not null),
            ["secrets exist"] = services
                .SelectMany(s => s.Container.Secrets)
                .All(s => state.FindSecret(SecretKind.Secret, s.Source) is not null),
            ["certificates exist"] = services
                .SelectMany(s => s.Ingress)
                .All(route => state.FindCertificate(route.Tls!) is not null),
            ["service names are unique"] = state
                .FindPendingServices(_ => true)
                .CountBy(name => name)
                .All(same => same.Value == 1),
            ["a port has one owner"] = services.Sum(s => s.Ports.Count) <= 1,
            ["subnets do not overlap"] =
                revisions.SelectMany(r => r.Networks).Count(network => network.Subnet is not null) <= 1,
        };
    }

    private static async Task<StateStore> OpenAsync(SlowDiskBackend disk)
    {
        var store = await StateStore.OpenAsync(disk, TimeProvider.System, NullLogger<StateStore>.Instance, Ct);
        await store.UpdateAsync(
            tx =>
            {
                tx.Put(new UserGroup("admins", [new(Role.Admin)], default));
                tx.Put(new UserGroup("empty", [new(Role.Viewer)], default));
                tx.Put(new User("ann", [new(Role.Admin)], default));
                tx.Put(new User("bob", [], default) { Groups = ["admins"] });
                tx.Put(new StoredSecretVersion(SecretKind.Secret, "key", 1, [], "", default, "ann"));
                tx.Put(new StoredIngressCertificate("site", IngressCertificateSource.File, default));
                foreach (var number in (int[])[1, 2, 3])
                    tx.Put(
                        new JoinToken(
                            GetTokenId(number),
                            NodeRole.Worker,
                            SHA256.HashData("secret"u8),
                            default,
                            DateTimeOffset.MaxValue,
                            1,
                            "ann"
                        )
                    );
            },
            Ct
        );
        return store;
    }

    private ServiceProvider CreateOperations(StateStore store)
    {
        var (ids, time, keys) = (
            IdGenerator.CreateSecure(),
            TimeProvider.System,
            EncryptionKeyStore.FromDataDirectory(_folder.FullName)
        );

        var authority = ClusterCertificateAuthority.Open(keys, time.GetUtcNow());
        return new ServiceCollection()
            .AddFeatures()
            .AddSingleton(store)
            .AddSingleton(ids)
            .AddSingleton(time)
            .AddSingleton(ScriptedWorker.CreateClient(store, (_, _) => Stream.Null, time))
            .AddSingleton(new BlobStore(Path.GetTempPath(), time))
            .AddSingleton(authority)
            .AddSingleton(new DataKeyCipher(new byte[32]))
            .AddSingleton<Func<IReadOnlyList<string>>>(() => [])
            .AddSingleton<IReadOnlyList<ServerListeningPort>>([])
            .BuildServiceProvider();
    }

    private static JoinTokenId GetTokenId(int number) => IdGenerator.CreateSeeded(number).CreateJoinTokenId();

    private static async Task JoinAsync(ServiceProvider api, int token, string hostname)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var signingRequest = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        await api.GetRequiredService<JoinNodeOperation>()
            .JoinAsync(
                new JoinRequest(GetTokenId(token), "secret", NodeRole.Worker, signingRequest, hostname, "192.0.2.1"),
                Ct
            );
    }

    private static async Task DeployAsync(
        ServiceProvider api,
        string stack,
        string service,
        string topLevel = "",
        string name = "web"
    ) =>
        await api.GetRequiredService<DeployStackOperation>()
            .RunAsync(
                stack,
                ApiRig.Compose($"services: {{{name}: {{image: web, {service}}}}}\n{topLevel}"),
                StackEtagPrecondition.None,
                Call,
                Ct
            );
}
