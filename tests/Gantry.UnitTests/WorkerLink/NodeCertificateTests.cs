using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Testing;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>Tests that a node certificate grants access only to that node's link, and only while it is valid.</summary>
public sealed class NodeCertificateTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Assignments_require_a_client_certificate()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();

        Assert.Contains(
            "Connect with the certificate",
            (await rig.ShutOutAsync(node.Id, null)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_self_signed_certificate_is_refused()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var created = new CertificateRequest($"CN={node.Id}", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            now.AddDays(-1),
            now.AddDays(1)
        );

        Assert.Contains(
            "not issued by this cluster",
            (await rig.ShutOutAsync(node.Id, created)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_certificate_of_another_cluster_is_refused()
    {
        await using var rig = await LinkRig.StartAsync();
        await using var other = await LinkRig.StartAsync();
        var (node, stranger) = (await rig.JoinClusterAsync(), await other.JoinClusterAsync());

        Assert.Contains(
            "not issued by this cluster",
            (await rig.ShutOutAsync(node.Id, stranger.Certificate)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_server_certificate_is_not_accepted_as_a_node_certificate()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var server = rig.Authority.IssueServer([$"{node.Id}"], [], TimeProvider.System.GetUtcNow());

        Assert.Contains(
            "not issued by this cluster",
            (await rig.ShutOutAsync(node.Id, server)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_certificate_of_the_node_for_another_key_is_refused()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issued = LinkRig.WithKey(
            rig.Authority.IssueNode(
                new PublicKey(key),
                node.Id,
                ClusterSettings.DefaultNodeCertificateLifetime,
                TimeProvider.System.GetUtcNow()
            ),
            key
        );

        Assert.Contains(
            "does not match the current key of node",
            (await rig.ShutOutAsync(node.Id, issued)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_expired_certificate_is_refused_with_a_hint_about_the_clock()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        var node = await rig.JoinClusterAsync();

        time.Advance(ClusterSettings.DefaultNodeCertificateLifetime + TimeSpan.FromMinutes(1));

        Assert.Contains(
            "check the clocks of both machines",
            (await rig.ShutOutAsync(node.Id, node.Certificate)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_removed_node_loses_access_immediately()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var managerClient = rig.CreateClient(node);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);
        await using var assignments = managerClient.ReceiveAsync(node.Id, Ct).GetAsyncEnumerator(Ct);
        Assert.True(await assignments.MoveNextAsync());

        await rig.Store.UpdateAsync(tx => tx.Remove(node.Id), Ct);

        await Assert.ThrowsAsync<WorkerConnectionException>(async () => await assignments.MoveNextAsync());
        Assert.Contains(
            "was removed",
            (await rig.ShutOutAsync(node.Id, node.Certificate)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_request_for_the_assignments_of_another_node_is_refused_and_audited()
    {
        await using var rig = await LinkRig.StartAsync();
        var (one, other) = (await rig.JoinClusterAsync("one"), await rig.JoinClusterAsync("other"));

        await rig.ShutOutAsync(other.Id, one.Certificate);

        await rig.WhenRecordedAsync($"the worker API of node {other.Id}");
    }

    [Theory]
    [InlineData("logins/registry.test")]
    [InlineData("streams/aaaaaaaaaaaaaaaa")]
    public async Task A_node_gets_nothing_that_is_meant_for_another(string path)
    {
        await using var rig = await LinkRig.StartAsync();
        var (one, other) = (await rig.JoinClusterAsync("one"), await rig.JoinClusterAsync("other"));

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            path.StartsWith("streams", StringComparison.Ordinal)
                ? rig.Connect(one.Certificate).OpenAsync($"/v1/link/{other.Id}/{path}", Ct)
                : rig.Connect(one.Certificate).ListenAsync($"/v1/link/{other.Id}/{path}", Ct)
        );

        Assert.True(rejected.IsRefused, rejected.Message);
    }

    [Fact]
    public async Task A_node_gets_the_secrets_of_its_own_tasks_and_is_refused_any_other()
    {
        await using var rig = await LinkRig.StartAsync();
        var (one, other) = (await rig.JoinClusterAsync("one"), await rig.JoinClusterAsync("other"));
        var samples = new SampleObjects();
        var service = samples.Service("web");
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(
                    new StoredSecretVersion(
                        SecretKind.Secret,
                        "key",
                        1,
                        rig.Cipher.Seal([7]),
                        "",
                        DateTimeOffset.UnixEpoch,
                        "ann"
                    )
                );
                tx.Put(service);
                tx.Put(
                    SampleObjects.Revision(service.Id, 1) with
                    {
                        Container = new ContainerSpec("web:1")
                        {
                            Secrets = [new SecretOrConfigMount("key", "/run/secrets/key") { Version = 1 }],
                        },
                    }
                );
                tx.Put(samples.Task(service, 1, one.Id, TaskState.Assigned));
                tx.Put(samples.Task(service, 2, other.Id, TaskState.Complete));
            },
            Ct
        );
        using var managerClient = rig.CreateClient(one);
        using var another = rig.CreateClient(other);
        await managerClient.RegisterAsync(JoinTests.Hello(one), Ct);
        await another.RegisterAsync(JoinTests.Hello(other), Ct);

        Assert.Equal([7], (await managerClient.GetSecretAsync(one.Id, SecretKind.Secret, "key", 1, Ct))?.Bytes);
        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            another.GetSecretAsync(other.Id, SecretKind.Secret, "key", 1, Ct)
        );

        Assert.True(rejected.IsRefused, rejected.Message);
        await rig.WhenRecordedAsync("requested the secret key");
    }

    [Fact]
    public async Task A_node_that_impersonates_another_is_refused_and_audited()
    {
        await using var rig = await LinkRig.StartAsync();
        var (one, other) = (await rig.JoinClusterAsync("one"), await rig.JoinClusterAsync("other"));

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.Connect(one.Certificate).PostAsync($"/v1/link/{one.Id}/hello", JoinTests.Hello(other), Ct)
        );

        Assert.True(rejected.IsRefused);
        await rig.WhenRecordedAsync($"sent a request for node {other.Id}");
        Assert.All(rig.Store.Current.Nodes, n => Assert.Equal(NodeState.Unknown, n.State));
    }

    [Fact]
    public async Task Only_report_entries_for_tasks_of_other_nodes_are_ignored_and_audited()
    {
        await using var rig = await LinkRig.StartAsync();
        var (one, other) = (await rig.JoinClusterAsync("one"), await rig.JoinClusterAsync("other"));
        var (ids, now) = (IdGenerator.CreateSeeded(5), TimeProvider.System.GetUtcNow());

        // A restored backup may be older than the placement of a task: it has no node yet, or has got another one
        // since.
        var (own, unplaced, moved) = (Task(1, one.Id), Task(2, null), Task(3, other.Id));
        await rig.Store.UpdateAsync(
            tx =>
            {
                foreach (var task in (ServiceTask[])[own, unplaced, moved])
                    tx.Put(task);
            },
            Ct
        );

        var failed = new ObservedTaskStatus(TaskState.Failed, now);
        var report = new TaskStatusReport(
            one.Id,
            1,
            [
                .. new[] { moved.Id, unplaced.Id, ids.CreateTaskId(), own.Id }.Select(id => new ReportedTaskStatus(
                    id,
                    failed
                )),
            ]
        );
        await rig.Connect(one.Certificate).PostAsync($"/v1/link/{one.Id}/reports", report, Ct);

        Assert.Equal(
            (TaskState.Failed, TaskState.Pending, TaskState.Assigned),
            (
                rig.Store.Current.Find(own.Id)!.State,
                rig.Store.Current.Find(unplaced.Id)!.State,
                rig.Store.Current.Find(moved.Id)!.State
            )
        );
        await rig.WhenRecordedAsync("which does not run on it");

        ServiceTask Task(int slot, NodeId? node) =>
            new(
                ids.CreateTaskId(),
                new ServiceId(default),
                "shop",
                "web",
                slot,
                1,
                node,
                DesiredTaskState.Running,
                new ObservedTaskStatus(node is null ? TaskState.Pending : TaskState.Assigned, now),
                now
            );
    }

    [Theory]
    [InlineData("/v1/nodes")]
    [InlineData("/v1/stacks")]
    [InlineData("/v1/join-tokens")]
    public async Task A_node_certificate_grants_no_access_to_the_control_API(string path)
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.Connect(node.Certificate).ListenAsync(path, Ct)
        );

        Assert.Contains("only gives access to the worker API of that node", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_renews_its_certificate_and_gets_none_for_another_key()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync("web", folder);

        var path = $"/v1/link/{node.Id}/renew";
        var renewed = await rig.Connect(node.Certificate)
            .CallAsync<CertificateRenewalRequest, JoinResponse>(
                HttpMethod.Post,
                path,
                new CertificateRenewalRequest(folder.CreateSigningRequest()),
                Ct
            );
        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.Connect(node.Certificate)
                .CallAsync<CertificateRenewalRequest, JoinResponse>(
                    HttpMethod.Post,
                    path,
                    new CertificateRenewalRequest(rig.NewFolder().CreateSigningRequest()),
                    Ct
                )
        );

        var next = folder.Save(renewed);
        Assert.NotEqual(node.Certificate.SerialNumber, next.Certificate.SerialNumber);
        await rig.CreateClient(next).RegisterAsync(JoinTests.Hello(next), Ct);
        Assert.Contains("different key", rejected.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4, 5)]
    [InlineData(1, 2)]
    public async Task A_worker_with_a_version_mismatch_gets_install_instructions_and_its_node_shows_the_problem(
        int least,
        int most
    )
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.CreateClient(node).RegisterAsync(JoinTests.Hello(node, least, most), Ct)
        );

        Assert.Contains(
            "Install the same version of Gantry on both machines",
            rejected.Message,
            StringComparison.Ordinal
        );
        var existing = Assert.Single(rig.Store.Current.Nodes);
        Assert.Equal(NodeState.Incompatible, existing.State);
        Assert.Contains("restart 'gantry worker'", existing.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_floods_the_manager_is_throttled_without_affecting_others()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        var (loud, quiet) = (await rig.JoinClusterAsync("loud"), await rig.JoinClusterAsync("quiet"));
        using var managerClient = rig.CreateClient(quiet);
        await managerClient.RegisterAsync(JoinTests.Hello(quiet), Ct);
        var connection = rig.Connect(loud.Certificate);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(async () =>
        {
            for (var i = 0; i < 1_000; i++)
                await connection.PostAsync(
                    $"/v1/link/{loud.Id}/tell",
                    new NodeReport(loud.Id, ReportedNodeProperties.Unknown, NodeResourceUsage.None, null),
                    Ct
                );
        });

        Assert.Contains("wait a second", rejected.Message, StringComparison.Ordinal);
        await managerClient.SendHeartbeatAsync(quiet.Id, new Heartbeat(1, 1), Ct);
        await rig.WhenRecordedAsync("sent too many requests");

        time.Advance(TimeSpan.FromSeconds(1));
        await connection.PostAsync(
            $"/v1/link/{loud.Id}/tell",
            new NodeReport(loud.Id, ReportedNodeProperties.Unknown, NodeResourceUsage.None, null),
            Ct
        );
    }

    [Fact]
    public async Task Forbidden_requests_are_still_audited_after_a_flood()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        var (one, other) = (await rig.JoinClusterAsync("one"), await rig.JoinClusterAsync("other"));
        var connection = rig.Connect(one.Certificate);
        await Assert.ThrowsAsync<WorkerConnectionException>(async () =>
        {
            for (var i = 0; i < 1_000; i++)
                await connection.PostAsync(
                    $"/v1/link/{one.Id}/tell",
                    new NodeReport(one.Id, ReportedNodeProperties.Unknown, NodeResourceUsage.None, null),
                    Ct
                );
        });

        for (var i = 0; i < 3; i++)
            await rig.ShutOutAsync(other.Id, one.Certificate);
        await Assert.ThrowsAsync<WorkerConnectionException>(() => connection.ListenAsync("/v1/stacks", Ct));

        await rig.WhenRecordedAsync("sent too many requests");
        await rig.WhenRecordedAsync("GET /v1/stacks");
        await rig.WhenRecordedAsync($"the worker API of node {other.Id}");
        Assert.Equal(3, (await rig.EventsAsync(EventType.NodeRefused)).Count);
    }

    [Fact]
    public async Task A_report_that_would_move_a_task_backwards_is_rejected_and_counted()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        var now = TimeProvider.System.GetUtcNow();
        var task = new ServiceTask(
            IdGenerator.CreateSeeded(5).CreateTaskId(),
            new ServiceId(default),
            "shop",
            "web",
            1,
            1,
            node.Id,
            DesiredTaskState.Running,
            new ObservedTaskStatus(TaskState.Running, now),
            now
        );
        await rig.Store.UpdateAsync(tx => tx.Put(task), Ct);

        await rig.Connect(node.Certificate)
            .PostAsync(
                $"/v1/link/{node.Id}/reports",
                new TaskStatusReport(
                    node.Id,
                    1,
                    [new ReportedTaskStatus(task.Id, new ObservedTaskStatus(TaskState.Assigned, now))]
                ),
                Ct
            );

        Assert.Equal(TaskState.Running, rig.Store.Current.Find(task.Id)!.State);
        Assert.Equal(1, rig.Store.InvalidTransitions);
    }
}
