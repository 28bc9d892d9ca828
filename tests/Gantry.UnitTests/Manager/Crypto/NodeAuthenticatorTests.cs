using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Manager.Crypto;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Crypto;

/// <summary>The certificate is valid on day 0.</summary>
public sealed class NodeAuthenticatorTests
{
    private const string Accepted = nameof(NodeAuthenticationResult.AuthenticatedNode);
    private const string Failed = nameof(NodeAuthenticationResult.AuthenticationFailed);
    private const string Revoked = nameof(NodeAuthenticationResult.Revoked);

    [Theory]
    [InlineData("the key", 0, "/v1/link/NODE/session", Accepted)]
    [InlineData("the key", -9, "/v1/link/NODE/session", Failed)]
    [InlineData("the key", 9, "/v1/link/NODE/session", Failed)]
    [InlineData("the key", 9, "/v1/link/NODE/renew", Accepted)]
    [InlineData("the key", 9, ManagerLinkProtocol.LeaderPath, Accepted)]
    [InlineData("no key", 9, "/v1/link/NODE/renew", Failed)]
    public async Task A_certificate_that_is_out_of_date_can_only_be_renewed(
        string stored,
        int day,
        string path,
        string expected
    ) => Assert.Equal(expected, await AuthenticateAsync(stored, revoked: null, day, path));

    [Theory]
    [InlineData("no key", null, Accepted)]
    [InlineData("a manager without a key", null, Failed)]
    [InlineData("another key", "this key", Revoked)]
    [InlineData("another key", "another key", Failed)]
    [InlineData("another key", "another node", Failed)]
    // The machine was replaced, and has got its place back.
    [InlineData("the key", "this key", Accepted)]
    public async Task A_certificate_counts_only_with_the_key_of_its_node(
        string stored,
        string? revoked,
        string expected
    ) => Assert.Equal(expected, await AuthenticateAsync(stored, revoked, day: 0, "/"));

    private static async Task<string> AuthenticateAsync(string stored, string? revoked, int day, string path)
    {
        var (time, ct) = (new ManualTime(), TestContext.Current.CancellationToken);
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            time,
            NullLogger<StateStore>.Instance,
            ct
        );
        var now = time.GetUtcNow();
        var node = new SampleObjects().Node("web") with { IsManager = stored == "a manager without a key" };
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var folder = new TemporaryFolder();
        var authority = ClusterCertificateAuthority.Open(
            EncryptionKeyStore.FromDataDirectory(folder.Path),
            now.AddDays(-30)
        );
        using var certificate = authority.IssueNode(
            new PublicKey(key),
            node.Id,
            TimeSpan.FromDays(1),
            now.AddDays(-day)
        );
        var hash = NodeAuthenticator.ComputeKeyHash(certificate.PublicKey);
        var entry = new RevokedNode(
            revoked == "another node" ? default : node.Id,
            revoked == "another key" ? "old" : hash
        );
        await store.UpdateAsync(
            tx =>
            {
                tx.Put(
                    node with
                    {
                        KeyHash = stored switch
                        {
                            "the key" => hash,
                            "another key" => "other",
                            _ => null,
                        },
                    }
                );
                tx.Put(tx.State.Settings with { RevokedNodes = revoked is null ? null : [entry] });
            },
            ct
        );

        var authenticator = new NodeAuthenticator(authority, store, time);
        return authenticator
            .Authenticate(certificate, path.Replace("NODE", $"{node.Id}", StringComparison.Ordinal))
            .GetType()
            .Name;
    }
}
