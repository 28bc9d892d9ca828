using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Apps.Autoscaling;
using Gantry.Model.Ingress;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Apps.Autoscaling;

/// <summary>A service with the real reconcile loop, whose node reports the load that a test chooses.</summary>
public sealed class AutoscaleTests : IAsyncLifetime
{
    private static readonly TimeSpan Delay = AutoscalePolicy.DefaultScaleDownDelay;

    private DateTimeOffset _now = TimeProvider.System.GetUtcNow() + TimeSpan.FromHours(1);
    private long _memoryBytes;
    private ApiRig _rig = null!;
    private AutoscaleLoop _loop = null!;

    private Service Service => _rig.Store.Current.Services.Single();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();
        _loop = ActivatorUtilities.CreateInstance<AutoscaleLoop>(_rig.App.Services);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_service_goes_up_at_once_and_down_by_halves_after_each_delay()
    {
        await DeployAsync("min: 2, max: 10, cpu: 0.5");

        Assert.Equal(2, await MeasureAsync(cores: 1.08));
        Assert.Equal(6, await MeasureAsync(cores: 9));
        Assert.Equal(10, await MeasureAsync(cores: 9));
        Assert.Equal(10, await MeasureAsync(cores: 0.1));
        Assert.Equal(10, await MeasureAsync(cores: 0.1, after: Delay / 2));
        Assert.Equal(5, await MeasureAsync(cores: 0.1, after: Delay / 2));
        Assert.Equal(5, await MeasureAsync(cores: 1.4));
        Assert.Equal(3, await MeasureAsync(cores: 0.1, after: Delay));

        var events = await _rig.Store.ReadEventsAsync(
            new(ClusterRevision.None, 10) { Wanted = e => e.Type == AutoscaleEventType.Scaled },
            Ct
        );
        Assert.Equal(4, events.Count);
        Assert.Matches("from 2 to 6 .* 9.00 cores .* 0.5 ", events[0].Event.Message);
    }

    [Fact]
    public async Task The_target_that_needs_the_most_replicas_decides()
    {
        await DeployAsync("max: 9, cpu: 0.5, memory: 64m");
        _memoryBytes = 150 << 20;

        Assert.Equal(3, await MeasureAsync(cores: 0.1));
        Assert.Equal(4, await MeasureAsync(cores: 1.9));
    }

    [Fact]
    public async Task A_step_down_removes_at_most_half_of_an_odd_number()
    {
        await DeployAsync("max: 5, cpu: 0.5");

        Assert.Equal(5, await MeasureAsync(cores: 9));
        Assert.Equal(5, await MeasureAsync(cores: 0));
        Assert.Equal(3, await MeasureAsync(cores: 0, after: Delay));
    }

    [Fact]
    public async Task Missing_usage_never_scales_down_and_starts_the_delay_again()
    {
        await DeployAsync("max: 4, cpu: 0.5");
        await MeasureAsync(cores: 2);
        await MeasureAsync(cores: 0);

        Assert.Equal(4, await MeasureAsync(cores: 0, after: Delay, unreported: 1));
        Assert.Equal(4, await MeasureAsync(cores: 0, after: Delay, unreported: 4));
        Assert.Equal(4, await MeasureAsync(cores: 0, after: Delay));
        Assert.Equal(2, await MeasureAsync(cores: 0, after: Delay));
    }

    [Fact]
    public async Task A_deploy_keeps_the_number_within_its_limits_and_nothing_is_scaled_during_a_release()
    {
        await DeployAsync("max: 9, cpu: 0.5");
        await MeasureAsync(cores: 2);

        await DeployAsync("max: 9, cpu: 0.5", image: "web:2");
        Assert.Equal(4, Service.Spec.Replicas);
        await DeployAsync("max: 3, cpu: 0.5", image: "web:2");
        Assert.Equal(3, Service.Spec.Replicas);

        const string Stuck =
            "services: {web: {image: web:3, deploy: {placement: {constraints: [node.labels.a == b]}}, x-gantry: {autoscale: {max: 9, cpu: 0.5}}}}";
        (await _rig.DeployAsync("shop", Stuck)).EnsureSuccessStatusCode().Dispose();
        await _rig.WaitUntilAsync(_ => Service.Rollout is not null);
        Report(cores: 50, unreported: 0);
        await _loop.EvaluateAsync(_now, Ct);
        Assert.Equal(3, Service.Spec.Replicas);
    }

    [Fact]
    public async Task Scaling_by_hand_pauses_autoscaling_until_the_next_deploy()
    {
        await DeployAsync("max: 4, cpu: 0.5");
        await MeasureAsync(cores: 2);

        await _rig.CallAsync(ServiceApi.Scale.Bind("shop_web", new(1)));
        await _rig.WaitUntilFinishedAsync();
        Assert.Equal(1, await MeasureAsync(cores: 2));

        await DeployAsync("max: 4, cpu: 0.5");
        Assert.Equal(1, Service.Spec.Replicas);
        Assert.Equal(4, await MeasureAsync(cores: 2));
    }

    [Fact]
    public async Task The_totals_of_an_ingress_that_has_run_for_long_are_no_burst_of_requests()
    {
        await DeployAsync("max: 9, requests: 10");

        Assert.Equal(1, await CountRequestsAsync(total: 1_000_000, ageSeconds: 3_600));
        Assert.Equal(3, await CountRequestsAsync(total: 1_000_300, ageSeconds: 3_610));
        Assert.Equal(3, await CountRequestsAsync(total: 1_000_400, ageSeconds: 3_611));
        Assert.Equal(4, await CountRequestsAsync(total: 400, ageSeconds: 10));
        Assert.Equal(700, _rig.Usages.Ingress.GetTotals("shop_web").Requests);
    }

    [Fact]
    public async Task A_service_whose_image_declares_a_volume_is_not_scaled_and_says_why()
    {
        await DeployAsync("max: 4, cpu: 0.5");
        var name = VolumeNameTemplate.Expand(AnonymousVolume.GetNameTemplate("shop_web", "/db"), 1, null);
        var copy = new VolumeCopy(name, 0, VolumeCopyState.Current) { Service = "shop_web", Path = "/db" };
        await _rig.Store.UpdateAsync(tx => tx.Put(tx.State.Nodes.Single() with { VolumeCopies = [copy] }), Ct);
        await _rig.WaitUntilAsync(_ => Service.ImageVolumePaths.Count > 0);

        Assert.Equal(1, await MeasureAsync(cores: 2));
        var item = await _rig.CallAsync(ServiceApi.Get.Bind("shop_web"));
        Assert.Contains("/db", item.Blocked, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cpu: 1", "", "needs a max")]
    [InlineData("max: 3", "", "has no target")]
    [InlineData("max: 3, requests: 5", "", "no route")]
    [InlineData("max: 3, cpu: 1", "cpus: 1,", "limit of the service")]
    [InlineData("max: 3, memory: 60m", "mem_limit: 64m,", "limit of the service")]
    [InlineData("max: 3, cpu: 1", "deploy: {mode: global},", "global")]
    [InlineData("max: 3, cpu: 1", "deploy: {replicas: 4},", "starts with 4")]
    [InlineData("max: 3, cpu: 1", "container_name: one,", "container_name")]
    [InlineData("max: 3, cpu: 1", "volumes: ['data:/db'],", "/db")]
    [InlineData("max: 3, cpu: 1", "volumes: ['/srv/db:/db'],", "/db")]
    public async Task A_policy_that_cannot_work_is_refused(string policy, string keys, string reason)
    {
        using var response = await _rig.DeployAsync(
            "shop",
            $"{{volumes: {{data: }}, services: {{web: {{image: web, {keys} x-gantry: {{autoscale: {{{policy}}}}}}}}}}}"
        );

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Contains(reason, await response.Content.ReadAsStringAsync(Ct), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 20)]
    [InlineData(", warm_up: 2m", 120)]
    public async Task A_measurement_that_reaches_into_the_warm_up_is_ignored(string key, int seconds)
    {
        await DeployAsync($"max: 3, cpu: 0.5{key}");
        _now = Assert.NotNull(_rig.Store.Current.Tasks.Single().InServiceSince).AddSeconds(seconds);

        Assert.Equal(1, await MeasureAsync(cores: 9, after: TimeSpan.FromSeconds(15)));
        Assert.Equal(3, await MeasureAsync(cores: 9, after: TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public async Task The_load_of_a_replica_that_was_ready_and_failed_its_health_check_counts()
    {
        await DeployAsync("max: 3, cpu: 0.5");
        var task = _rig.Store.Current.Tasks.Single();
        Report(cores: 9, unreported: 0);
        var failed = task.Observed with { State = TaskState.Shutdown, Health = TaskHealth.Unhealthy };
        await _rig.Store.UpdateAsync(tx => tx.Put(task with { Observed = failed }), Ct);

        await _loop.EvaluateAsync(_now, Ct);

        Assert.Equal(3, Service.Spec.Replicas);
    }

    private async Task DeployAsync(string policy, string image = "web:1")
    {
        var compose =
            $"services: {{web: {{image: '{image}', x-gantry: {{ingress: [{{host: a.test, port: 80}}], autoscale: {{{policy}}}}}}}}}";
        (await _rig.DeployAsync("shop", compose)).EnsureSuccessStatusCode().Dispose();
        await _rig.WaitUntilFinishedAsync();
    }

    private Task<int> MeasureAsync(double cores, TimeSpan after = default, int unreported = 0)
    {
        _now += after;
        Report(cores, unreported);
        return EvaluateAsync();
    }

    private Task<int> CountRequestsAsync(long total, double ageSeconds)
    {
        Report(cores: 0, unreported: 0, new ServiceIngressTraffic("shop_web", total, 0, 0) { AgeSeconds = ageSeconds });
        return EvaluateAsync();
    }

    private void Report(double cores, int unreported, params ServiceIngressTraffic[] traffic)
    {
        var (node, tasks) = (_rig.Store.Current.Nodes.Single(), _rig.Store.Current.Tasks.Where(t => t.IsLive).ToList());
        _rig.Usages.Put(
            new NodeReport(node.Id, node.Facts, NodeResourceUsage.None, EngineProblem: null)
            {
                Tasks =
                [
                    .. tasks
                        .Skip(unreported)
                        .Select(task => new TaskCgroupUsage(task.Id, cores / tasks.Count, _memoryBytes / tasks.Count)),
                ],
                Ingress = traffic,
            }
        );
    }

    /// <returns>The number of replicas that run afterwards.</returns>
    private async Task<int> EvaluateAsync()
    {
        await _loop.EvaluateAsync(_now, Ct);
        await _rig.WaitUntilAsync(state =>
            state.Tasks.Count(t => t is { IsInService: true, InServiceSince: not null }) == Service.Spec.Replicas
        );
        return Service.Spec.Replicas;
    }
}
