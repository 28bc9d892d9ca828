using System.Security.Authentication;
using System.Security.Cryptography;
using Gantry.Doctor;
using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Users;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Worker.Session.Https;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>Tests successful and rejected joins.</summary>
public sealed class JoinTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_machine_joins_with_a_token_and_connects()
    {
        await using var rig = await LinkRig.StartAsync();

        var credentials = await rig.JoinClusterAsync("web");
        var helloResponse = await rig.CreateClient(credentials).RegisterAsync(Hello(credentials), Ct);

        var node = Assert.Single(rig.Store.Current.Nodes);
        Assert.Equal((node.Id, "web", NodeState.Ready, false), (credentials.Id, node.Name, node.State, node.IsManager));
        Assert.Equal([rig.Manager.ToString()], helloResponse.Managers);
        Assert.Single(await rig.EventsAsync(EventType.NodeJoined));
    }

    [Fact]
    public async Task A_token_admits_machines_up_to_its_use_limit()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync();
        await new ClusterJoinClient(rig.NewFolder(), LinkRig.Dialer).JoinAsync(
            rig.Manager,
            token,
            "one",
            "192.0.2.1",
            Ct
        );

        var rejected = await rig.AssertRejectedAsync(token);

        Assert.Contains("already been used", rejected.Message, StringComparison.Ordinal);
        Assert.Single(rig.Store.Current.Nodes);
        Assert.Contains(
            "already been used",
            Assert.Single(await rig.EventsAsync(EventType.NodeRefused)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_removed_machine_needs_a_token_that_is_newer_than_its_removal()
    {
        await using var rig = await LinkRig.StartAsync();
        var (token, folder) = (await rig.CreateTokenAsync(uses: 5), rig.NewFolder());
        var client = new ClusterJoinClient(folder, LinkRig.Dialer);
        await client.JoinAsync(rig.Manager, token, "web", "192.0.2.1", Ct);
        var node = rig.Store.Current.Nodes.Single();
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Remove(node.Id);
                tx.Put(tx.State.Settings.Revoke(node, TimeProvider.System.GetUtcNow()));
            },
            Ct
        );

        await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            client.JoinAsync(rig.Manager, token, "web", "192.0.2.1", Ct)
        );
        Assert.Empty(rig.Store.Current.Nodes);

        await rig.JoinClusterAsync("web", folder);
    }

    [Fact]
    public async Task The_doctor_finds_that_a_node_was_removed()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        var probe = new ManagerProbe(rig.Manager, node, TimeProvider.System);
        Assert.Null((await probe.ReadAsync(Ct)).Refusal);

        await rig.Store.UpdateAsync(tx => tx.Remove(node.Id), Ct);

        Assert.Contains("was removed", (await probe.ReadAsync(Ct)).Refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_containers_of_no_node_get_the_address_of_a_machine()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync(uses: 3);
        await JoinAsync("10.128.0.3");
        Assert.Equal(1, rig.Store.Current.Nodes.Single().Index);

        var refusal = await Assert.ThrowsAsync<WorkerConnectionException>(() => JoinAsync("10.128.64.3"));

        Assert.Contains("--address-pool", refusal.Message, StringComparison.Ordinal);

        Task JoinAsync(string address) =>
            new ClusterJoinClient(rig.NewFolder(), LinkRig.Dialer).JoinAsync(rig.Manager, token, "web", address, Ct);
    }

    [Fact]
    public async Task A_first_machine_in_the_default_pool_gets_another_pool()
    {
        await using var rig = await LinkRig.StartAsync();
        var id = IdGenerator.CreateSeeded(9).CreateNodeId();

        await new NodeRecordUpdater(rig.Store, TimeProvider.System).AdmitOwnAsync(id, "first", "10.128.0.2", Ct);

        Assert.Equal("10.64.0.0/10", rig.Store.Current.Settings.AddressPool);
    }

    [Fact]
    public async Task The_token_of_a_former_administrator_is_rejected()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync();

        await rig.Store.UpdateAsync(tx => tx.Put(new User("ana", [new RoleGrant(Role.Operator)], default)), Ct);

        Assert.Contains(
            "no longer an administrator",
            (await rig.AssertRejectedAsync(token)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_join_retried_after_a_lost_response_yields_the_same_node()
    {
        await using var rig = await LinkRig.StartAsync();
        var (token, folder) = (await rig.CreateTokenAsync(), rig.NewFolder());

        var first = await new ClusterJoinClient(folder, LinkRig.Dialer).JoinAsync(
            rig.Manager,
            token,
            "web",
            "192.0.2.1",
            Ct
        );
        var second = await new ClusterJoinClient(folder, LinkRig.Dialer).JoinAsync(
            rig.Manager,
            token,
            "web",
            "192.0.2.1",
            Ct
        );

        Assert.Equal(first.Id, second.Id);
        Assert.Equal(0, Assert.Single(rig.Store.Current.JoinTokens).UsesLeft);
    }

    [Fact]
    public async Task A_node_is_identified_by_its_key_regardless_of_its_name()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();

        var first = await rig.JoinClusterAsync("web", folder);
        var again = await rig.JoinClusterAsync("other", folder);

        Assert.Equal((first.Id, "web"), (again.Id, again.Name));
        Assert.Single(rig.Store.Current.Nodes);
    }

    [Fact]
    public async Task Two_machines_of_one_hostname_are_two_nodes()
    {
        await using var rig = await LinkRig.StartAsync();

        var first = await rig.JoinClusterAsync("web");
        var second = await rig.JoinClusterAsync("web");

        Assert.NotEqual(first.Id, second.Id);
        Assert.Equal(("web", "web-2"), (first.Name, second.Name));
        Assert.Equal(2, rig.Store.Current.Nodes.Select(n => n.Index).Distinct().Count());
    }

    [Fact]
    public async Task A_token_with_a_wrong_secret_is_refused()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync();

        var rejected = await rig.AssertRejectedAsync(token with { Secret = new string('0', 32) });

        Assert.Contains("Unknown join token", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(1, Assert.Single(rig.Store.Current.JoinTokens).UsesLeft);
    }

    [Fact]
    public async Task An_unknown_token_is_refused_without_flooding_the_event_log()
    {
        await using var rig = await LinkRig.StartAsync();

        await rig.AssertRejectedAsync(
            new EncodedJoinToken(
                rig.Authority.Fingerprint,
                IdGenerator.CreateSeeded(9).CreateJoinTokenId(),
                new string('0', 32)
            )
        );

        Assert.Empty(await rig.EventsAsync(EventType.NodeRefused));
    }

    [Fact]
    public async Task An_expired_token_is_refused_with_a_hint_about_the_clock()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        var token = await rig.CreateTokenAsync(TimeSpan.FromMinutes(5));

        time.Advance(TimeSpan.FromMinutes(6));
        var rejected = await rig.AssertRejectedAsync(token);

        Assert.Contains("the time on this manager is", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_was_revoked_is_refused()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync();

        await rig.Tokens.RevokeAsync(token.Id, default, new RequestContext(new Actor("ana")), Ct);

        Assert.Contains("revoked", (await rig.AssertRejectedAsync(token)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_worker_token_cannot_join_a_manager()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync();
        var request = new JoinRequest(
            token.Id,
            token.Secret,
            NodeRole.Manager,
            rig.NewFolder().CreateSigningRequest(),
            "web",
            "192.0.2.1"
        );

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.Connect(null).CallAsync<JoinRequest, JoinResponse>(HttpMethod.Post, "/v1/link/join", request, Ct)
        );

        Assert.Contains("is for a worker", rejected.Message, StringComparison.Ordinal);
        Assert.Empty(rig.Store.Current.Nodes);
        Assert.Equal(1, Assert.Single(rig.Store.Current.JoinTokens).UsesLeft);
    }

    [Fact]
    public async Task A_machine_sends_nothing_secret_to_a_manager_of_another_CA()
    {
        await using var rig = await LinkRig.StartAsync();
        await using var other = await LinkRig.StartAsync();
        var token = await other.CreateTokenAsync();

        var rejected = await rig.AssertRejectedAsync(token);

        Assert.Contains("does not match the join token", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(["/v1/link/authority"], rig.Asked);
    }

    [Fact]
    public async Task Names_in_a_signing_request_are_ignored()
    {
        await using var rig = await LinkRig.StartAsync();
        var token = await rig.CreateTokenAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var forged = new System.Security.Cryptography.X509Certificates.CertificateRequest(
            "CN=manager, OU=managers, O=gantry",
            key,
            HashAlgorithmName.SHA256
        );
        var request = new JoinRequest(
            token.Id,
            token.Secret,
            NodeRole.Worker,
            forged.CreateSigningRequestPem(),
            "web",
            "192.0.2.1"
        );

        var response = await rig.Connect(null)
            .CallAsync<JoinRequest, JoinResponse>(HttpMethod.Post, "/v1/link/join", request, Ct);

        using var certificate = System.Security.Cryptography.X509Certificates.X509Certificate2.CreateFromPem(
            response.Certificate
        );
        Assert.Equal($"CN={response.NodeId}", certificate.Subject);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_manager_whose_clock_is_an_hour_off_lets_machines_in(int hours)
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow() + TimeSpan.FromHours(hours));
        await using var rig = await LinkRig.StartAsync(time, isWrong: true);

        var credentials = await rig.JoinClusterAsync();
        await rig.CreateClient(credentials).RegisterAsync(Hello(credentials), Ct);

        Assert.Equal(NodeState.Ready, Assert.Single(rig.Store.Current.Nodes).State);
    }

    [Theory]
    [InlineData(-30)]
    [InlineData(800)]
    public async Task A_node_refuses_a_manager_whose_certificate_is_not_valid_by_the_clock_of_the_node(int days)
    {
        await using var rig = await LinkRig.StartAsync();
        var credentials = await rig.JoinClusterAsync();
        var clock = new ManualTime(TimeProvider.System.GetUtcNow().AddDays(days));
        using var connection = new ManagerDialer(clock).Connect($"{rig.Manager}", credentials);

        var refused = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            connection.ListenAsync("/v1/link/authority", Ct)
        );

        Assert.IsType<AuthenticationException>(refused.GetBaseException());
    }

    internal static WorkerHello Hello(
        NodeCredentials credentials,
        int minVersion = WorkerProtocolVersion.Oldest,
        int maxVersion = WorkerProtocolVersion.Newest
    ) => new(credentials.Id, credentials.Name, "192.0.2.7", minVersion, maxVersion, ReportedNodeProperties.Unknown);
}
