using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Observe.Notifications;
using Gantry.Model.Backups;
using Gantry.Model.Certificates;
using Gantry.Model.Conditions;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Notifications;
using Gantry.Model.Provisioning;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Observe.Notifications;

/// <summary>Which messages are queued, and when. The changes are made in one transaction that is never committed.</summary>
public sealed class AlertTests : IAsyncLifetime
{
    private readonly AlertTimer _timer = new();
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(2);
    private DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private ApiRig _rig = null!;
    private Transaction _tx = null!;

    private Node Node => _tx.State.Nodes.Single();

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();
        await _rig.DeployShopAsync();
        await AddAsync("all", """{"type":"webhook","url":"https://example.test/secret"}""");
        await AddAsync("blog", """{"type":"slack","url":"https://example.test/","stacks":["blog"]}""");
        await AddAsync("shop", """{"type":"ntfy","url":"https://example.test/","stacks":["shop"]}""");
        _tx = new Transaction(_rig.Store.Current, _rig.Store.Limits, static () => { });
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public void A_dead_node_is_one_message_to_the_channels_of_its_stacks_and_one_follows_when_it_is_back()
    {
        var task = _tx.State.Tasks.Single();
        _tx.Put(Node with { State = NodeState.Down });
        _tx.Put(task with { Observed = task.Observed with { Health = TaskHealth.Unhealthy } });

        Assert.Equal(["node_down n1"], Advance(TimeSpan.Zero));
        Assert.Equal(["node_down n1"], Advance(2 * AlertDetector.Grace));
        Assert.Contains("shop_web", GetQueue("shop").Single().Alert.Reason, StringComparison.Ordinal);
        Assert.Empty(GetQueue("blog"));

        _tx.Put(Node with { State = NodeState.Ready });
        _tx.Put(task);
        Assert.Equal(["node_down n1"], Advance(TimeSpan.Zero));
        Assert.Equal(["node_down n1", "over node_down n1"], Advance(AlertTimer.Recovery));
    }

    [Fact]
    public async Task The_channel_of_a_stack_learns_nothing_of_another_stack_on_the_same_node()
    {
        (await _rig.DeployAsync("planted", "services: {web: {image: web:1}}")).EnsureSuccessStatusCode().Dispose();
        await _rig.WhenInServiceAsync("planted", 1);
        _tx = new Transaction(_rig.Store.Current, _rig.Store.Limits, static () => { });

        _tx.Put(Node with { State = NodeState.Down });
        Advance(TimeSpan.Zero);
        _tx.Put(Node with { State = NodeState.Ready });
        Advance(TimeSpan.Zero);
        Advance(AlertTimer.Recovery);
        var shared = new Alert("any_kind", "n1", "Title", "planted_default", "Check planted.")
        {
            Stacks = ["planted", "shop"],
        };
        NotificationPlanner.Apply(_tx, [shared], [], _ids, _now);

        Assert.Equal(3, GetQueue("shop").Count);
        Assert.DoesNotContain(
            "planted",
            string.Concat(GetQueue("shop").Select(message => $"{message} {string.Join(' ', message.Alert.Stacks)}")),
            StringComparison.Ordinal
        );
        Assert.All(GetQueue("all"), message =>
            Assert.Contains("planted", message.Alert.Reason, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_message_does_not_quote_a_command_line()
    {
        var (task, service) = (_tx.State.Tasks.Single(), _tx.State.Services.Single());
        var revision = _tx.State.FindRevision(service.Id, task.Revision)!;
        var container = revision.Container with
        {
            Command = ["app -p hunter2"],
            HealthCheck = new(["CMD", "ping", "-a", "hunter3"]),
        };
        _tx.Put(revision with { Container = container });
        _tx.Put(task with { Observed = task.Observed with { Health = TaskHealth.Unhealthy } });
        _tx.Put(
            service with
            {
                Rollback = new RecordedRollback(service.Revision, "exec: \"app -p hunter2\": not found", _now),
            }
        );

        Advance(TimeSpan.Zero);

        Assert.Equal(["release_failed shop", "service_degraded shop_web"], Advance(AlertDetector.Grace));
        Assert.All(GetQueue("all"), message => Assert.DoesNotContain("hunter", $"{message}", StringComparison.Ordinal));
    }

    [Fact]
    public void A_service_is_reported_after_a_minute_and_without_the_output_of_its_health_check()
    {
        var task = _tx.State.Tasks.Single();
        var observed = task.Observed with { Health = TaskHealth.Unhealthy, HealthOutput = "bad password hunter2" };
        _tx.Put(task with { Observed = observed });
        var service = _tx.State.Services.Single();
        _tx.Put(
            service with
            {
                Rollback = new RecordedRollback(service.Revision, "The health check failed: hunter3.", _now),
            }
        );

        Assert.Equal(["release_failed shop"], Advance(TimeSpan.Zero));
        Assert.Equal(["release_failed shop", "service_degraded shop_web"], Advance(AlertDetector.Grace));

        Assert.All(GetQueue("all"), message => Assert.DoesNotContain("hunter", $"{message}", StringComparison.Ordinal));
        Assert.Contains("gantry explain shop_web", GetQueue("all")[1].Alert.Fix, StringComparison.Ordinal);

        // Getting worse is not the end of the problem.
        _tx.Put(task with { Observed = observed, IsCrashLooping = true });
        Advance(TimeSpan.Zero);
        Assert.Equal(["crash_loop shop_web"], Advance(AlertTimer.Recovery).Skip(2));
    }

    [Fact]
    public void Jobs_backups_certificates_and_disks_are_reported_once()
    {
        _tx.Put(new BackupStatus(BackupStatus.Cluster) { Problem = "No space." });
        _tx.Put(Node with { IsDiskFull = true, Facts = Node.Facts with { DiskBytes = 100 } });
        var web = _tx.State.Services.Single();
        var job = web with
        {
            Id = _ids.CreateServiceId(),
            FileSpec = web.FileSpec with { Name = "job", Mode = ServiceMode.ReplicatedJob },
        };
        _tx.Put(job);
        _tx.Put(new JobRun(job.Id, 1, job.Stack, job.Name, job.Revision, JobTrigger.Cron, JobRunState.Failed, _now));
        PutCertificate("old", daysOld: 80, daysLeft: 10);
        PutCertificate("short-lived", daysOld: 1, daysLeft: 5);

        Advance(TimeSpan.Zero);

        Assert.Equal(
            ["disk_filling n1", "job_failed shop_job", "backup_failed cluster", "certificate_expiring old"],
            Advance(TimeSpan.FromHours(1))
        );
        Assert.Equal(ConditionType.JobFailed, Assert.Single(GetQueue("shop")).Alert.Kind);

        void PutCertificate(string name, int daysOld, int daysLeft) =>
            _tx.Put(
                new StoredIngressCertificate(name, default, _now)
                {
                    Version = 1,
                    ValidFrom = _now.AddDays(-daysOld),
                    ValidUntil = _now.AddDays(daysLeft),
                }
            );
    }

    [Fact]
    public void A_certificate_that_is_not_issued_is_reported_to_its_stack_with_the_reason()
    {
        var web = _tx.State.Services.First();
        var route = new IngressRoute(80) { Hosts = ["shop.test"], Tls = IngressTlsKeywords.Auto };
        _tx.Put(web with { FileSpec = web.FileSpec with { Ingress = [route] } });
        _tx.Put(
            new StoredIngressCertificate("auto:shop.test", IngressCertificateSource.Acme, _now)
            {
                Problem = "NXDOMAIN.",
            }
        );

        Advance(TimeSpan.Zero);

        Assert.Equal(["certificate_failed auto:shop.test"], Advance(AlertDetector.Grace));
        Assert.StartsWith("NXDOMAIN.", Assert.Single(GetQueue("shop")).Alert.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ResourceKind.Volume, "volume/edge")]
    [InlineData(ResourceKind.Swarm, "swarm/edge")]
    [InlineData(ResourceKind.K3s, "k3s/edge")]
    public void A_resource_that_has_drifted_is_reported(ResourceKind kind, string subject)
    {
        var member = new ResourceMember(_tx.State.Nodes.First().Id, "n1", "10.128.0.1", IsServer: true)
        {
            Drift = "It is gone.",
        };
        _tx.Put(new ProvisionedResource(kind, "edge", "1", new ResourceSpec(["n1"]), [member], _now));

        Advance(TimeSpan.Zero);

        Assert.Equal([$"resource_drifted {subject}"], Advance(AlertDetector.Grace));
    }

    [Fact]
    public void A_problem_that_outlasts_its_silence_is_reported_then()
    {
        _tx.Put(new Silence("n1", _now.AddHours(1), "ann"));
        _tx.Put(Node with { State = NodeState.Down });

        Assert.Empty(Advance(TimeSpan.Zero));

        Assert.Equal(["node_down n1"], Advance(TimeSpan.FromHours(1)));
        Assert.Empty(_tx.State.GetAll<Silence>());
    }

    [Theory]
    [InlineData("""{"type":"pager","url":"https://example.test"}""", "pager")]
    [InlineData("""{"type":"webhook","url":"file:///secret"}""", "https://")]
    [InlineData("""{"type":"mail","url":"smtp://example.test"}""", "sender")]
    [InlineData("""{"type":"slack","url":"https://example.test","to":["a@example.test"]}""", "mail")]
    public async Task A_channel_that_cannot_work_is_refused_by_name(string body, string named)
    {
        using var response = await _rig.SendAsync(HttpMethod.Put, "/v1/notifications/new", body);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Contains(named, await ReadAsync(response), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_URL_of_a_channel_is_never_returned()
    {
        using var response = await _rig.SendAsync(NotificationApi.ListChannels);

        var text = await ReadAsync(response);
        Assert.Contains("example.test", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("/secret|whsec_", text);
    }

    private static Task<string> ReadAsync(HttpResponseMessage response) =>
        response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);

    private async Task AddAsync(string name, string body) =>
        (await _rig.SendAsync(HttpMethod.Put, $"/v1/notifications/{name}", body)).EnsureSuccessStatusCode().Dispose();

    private IReadOnlyList<Notification> GetQueue(string channel) =>
        _tx.State.FindByName<NotificationChannel>(channel)!.Queue;

    /// <returns>All messages for the channel without a filter.</returns>
    private List<string> Advance(TimeSpan time)
    {
        _now += time;
        var (due, over) = _timer.Update(
            [
                .. new AlertDetector(_tx.State, _now).Detect(
                    ClusterConditions.Derive(_tx.State, new ManagerObservations(_now, []))
                ),
            ],
            _tx.State.GetAll<NotificationChannel>().SelectMany(c => c.Open).Select(alert => alert.GetKey()),
            _now
        );
        NotificationPlanner.Apply(_tx, due, over, _ids, _now);
        return [.. GetQueue("all").Select(m => $"{(m.IsResolved ? "over " : "")}{m.Alert.GetKey()}")];
    }
}
