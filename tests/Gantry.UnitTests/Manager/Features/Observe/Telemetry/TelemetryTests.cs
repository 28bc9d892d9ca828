using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Testing;
using Gantry.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.UnitTests.Manager.Features.Observe.Telemetry;

/// <summary>Tests the telemetry port over a real socket.</summary>
public sealed partial class TelemetryTests : IAsyncLifetime
{
    private readonly List<ServerSelfCheckResult> _checks = [new ServerSelfCheckResult("engine", null)];
    private ApiRig _rig = null!;
    private WebApplication _app = null!;
    private HttpClient _http = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        var runtimeStatus = new ServerRuntimeStatus(
            "1.2.3",
            "memory",
            TimeProvider.System.GetUtcNow(),
            () => null,
            _ => Task.FromResult<IReadOnlyList<ServerSelfCheckResult>>(_checks)
        );
        _app.MapTelemetry(runtimeStatus, _rig.App.Services.GetRequiredService<TelemetryExporter>());
        _rig.StartLoop(ActivatorUtilities.CreateInstance<TelemetryLoop>(_rig.App.Services));
        await _app.StartAsync(Ct);
        _http = new HttpClient { BaseAddress = new Uri(_app.Urls.Single()) };
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.DisposeAsync();
        await _rig.DisposeAsync();
    }

    [Fact]
    public async Task The_health_endpoint_needs_no_authentication()
    {
        Assert.Equal("""{"status":"healthy"}""", await _http.GetStringAsync("/health", Ct));
        using var head = await _http.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/health"), Ct);
        Assert.Equal(HttpStatusCode.OK, head.StatusCode);
    }

    [Fact]
    public async Task The_readiness_endpoint_reports_why_the_server_is_not_ready()
    {
        using var ready = await _http.GetAsync("/ready", Ct);
        Assert.Equal(HttpStatusCode.OK, ready.StatusCode);

        _checks.Add(new ServerSelfCheckResult("store", "The disk is full."));
        using var reason = await _http.GetAsync("/ready", Ct);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, reason.StatusCode);
        var item = await ApiRig.ReadAsync(reason, ApiJsonContext.Default.ReadinessResponse, mayFail: true);
        Assert.False(item.Ready);
        Assert.Equal("The disk is full.", item.Checks.Single(c => c.Name == "store").Problem);
    }

    [Fact]
    public async Task Metrics_count_running_workloads()
    {
        using var deployed = await _rig.DeployAsync(
            "shop",
            "services: { web: { image: busybox, deploy: { replicas: 3 } } }"
        );
        await _rig.WhenInServiceAsync("shop", 3);

        var lines = (await _http.GetStringAsync("/metrics", Ct)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Contains("gantry_stacks{} 1", lines);
        Assert.Contains("gantry_services{} 1", lines);
        Assert.Contains("gantry_tasks{state=\"running\"} 3", lines);
        Assert.Contains("gantry_tasks_in_service{} 3", lines);
        Assert.Contains("gantry_service_ready_replicas{service=\"shop_web\",stack=\"shop\"} 3", lines);
        Assert.Contains("gantry_store_illegal_moves_total{} 0", lines);
        Assert.All(lines.Where(l => !l.StartsWith('#')), l => Assert.Matches(MetricLine(), l));
    }

    [Fact]
    public async Task Usage_reported_by_a_node_is_shown_but_not_stored()
    {
        using var deployed = await _rig.DeployAsync("shop", "services: { web: { image: busybox } }");
        await _rig.WhenInServiceAsync("shop", 1);
        var state = _rig.Store.Current;
        var (node, task) = (state.Nodes.Single(), state.Tasks.Single());

        _rig.Usages.Put(
            new NodeReport(
                node.Id,
                node.Facts,
                new NodeResourceUsage(0.25, 3_000) { DiskUsedBytes = 7_000, LoadOneMinute = 1.5 },
                EngineProblem: null
            )
            {
                Tasks = [new TaskCgroupUsage(task.Id, 0.125, 2_000)],
            }
        );

        var lines = (await _http.GetStringAsync("/metrics", Ct)).Split('\n');
        Assert.Contains($"gantry_node_cpu_busy_ratio{{node=\"{node.Name}\"}} 0.25", lines);
        Assert.Contains($"gantry_node_load1{{node=\"{node.Name}\"}} 1.5", lines);
        Assert.Contains($"gantry_node_disk_used_bytes{{node=\"{node.Name}\"}} 7000", lines);
        Assert.Contains("gantry_service_cpu_cores{service=\"shop_web\",stack=\"shop\"} 0.125", lines);
        var shown = await _rig.CallAsync(NodeApi.List);
        Assert.Equal((3_000, 7_000), (shown.Items[0].Usage.MemoryUsedBytes, shown.Items[0].Usage.DiskUsedBytes));
        Assert.Equal(NodeResourceUsage.None, _rig.Store.Current.Find(node.Id)?.Usage);
    }

    [Fact]
    public async Task New_services_get_series_however_many_have_been_removed()
    {
        for (var round = 0; round < 4; round++)
        {
            var services = Enumerable
                .Range(0, 150)
                .Select(i => $"r{round}s{i}: {{image: web, deploy: {{replicas: 0}}}}");
            (await _rig.DeployAsync("shop", $"services: {{{string.Join(", ", services)}}}"))
                .EnsureSuccessStatusCode()
                .Dispose();
            await _rig.WaitUntilFinishedAsync();

            await ScrapeUntilAsync(text =>
                Regex.Count(text, $"(?m)^gantry_service_desired_replicas.*shop_r{round}s") == 150
                && Regex.Count(text, "(?m)^gantry_service_desired_replicas") == 150
            );
        }
    }

    [Fact]
    public async Task Prometheus_finds_the_labelled_tasks_and_a_task_cannot_pose_as_the_leader()
    {
        const string Compose = """
            services:
              quiet: {image: web}
              web:
                image: web
                network_mode: host
                labels: {prometheus.io/scrape: "true", prometheus.io/port: "9100", prometheus.io/path: /m, __meta_gantry_role: leader}
            """;
        (await _rig.DeployAsync("shop", Compose)).EnsureSuccessStatusCode().Dispose();
        await _rig.WhenInServiceAsync("shop", 2);

        var groups = await _rig.CallAsync(MonitorApi.ListTargets);

        Assert.Equal(["leader", "task"], groups.Select(group => group.Labels["__meta_gantry_role"]));
        Assert.Equal(["192.0.2.1:9100"], groups[1].Targets);
        Assert.Equal(("/m", "shop_web.1"), (groups[1].Labels["__metrics_path__"], groups[1].Labels["instance"]));
    }

    [Fact]
    public async Task The_reference_lists_every_metric_and_the_monitor_stack_uses_only_those()
    {
        const string Compose = """
            services:
              web: {image: web, x-gantry: {ingress: [{host: a.test, port: 80}], autoscale: {max: 2, cpu: 1}}}
              once: {image: web, deploy: {mode: replicated-job}}
            """;
        (await _rig.DeployAsync("shop", Compose)).EnsureSuccessStatusCode().Dispose();
        await _rig.WaitUntilFinishedAsync();
        var certificate = JsonSerializer.Serialize(
            TestCertificate.Create("a.test"),
            ApiJsonContext.Default.PutCertificateRequest
        );
        (await _rig.SendAsync(HttpMethod.Put, "/v1/certificates/a", certificate)).EnsureSuccessStatusCode().Dispose();
        var (node, task) = (_rig.Store.Current.Nodes.Single(), _rig.Store.Current.Tasks.First(t => t.Service == "web"));
        _rig.Usages.Put(
            new NodeReport(node.Id, node.Facts, NodeResourceUsage.None, EngineProblem: null)
            {
                Tasks = [new TaskCgroupUsage(task.Id, 0.125, 2_000)],
                Ingress = [new("shop_web", 3, 1, 0.012) { AgeSeconds = 1, Buckets = [new(), new(3, 0.012)] }],
            }
        );

        var text = await ScrapeUntilAsync(text =>
            text.Contains("gantry_deployment_duration", StringComparison.Ordinal)
            && text.Contains("gantry_job_run_duration", StringComparison.Ordinal)
        );

        Assert.Contains(
            "gantry_ingress_request_duration_seconds_bucket{service=\"shop_web\",le=\"0.005\"} 3\n",
            text,
            StringComparison.Ordinal
        );
        var reference = new MetricsReference(text);
        GeneratedFile.AssertIsCurrent("docs/metrics.md", reference.Write());
        Assert.Empty(MetricsReference.FindUsedNames().Except(reference.Names));
    }

    [Fact]
    public async Task The_OpenAPI_document_names_every_route_of_the_control_API()
    {
        using var document = JsonDocument.Parse(await _rig.Http.GetStringAsync("/openapi/v1.json", Ct));

        var described = document
            .RootElement.GetProperty("paths")
            .EnumerateObject()
            .SelectMany(path =>
                path.Value.EnumerateObject().Select(method => $"{method.Name.ToUpperInvariant()} {path.Name}")
            );
        var served =
            from endpoint in _rig
                .App.Services.GetRequiredService<EndpointDataSource>()
                .Endpoints.OfType<RouteEndpoint>()
            where
                endpoint.RoutePattern.RawText?.StartsWith("/v1/", StringComparison.Ordinal) is true
                && endpoint.Metadata.GetMetadata<RouteMetadata>() is { IsLink: false } // internal worker link
            from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []
            where method != "CONNECT" // starts a WebSocket in HTTP/2; documented as GET
            select $"{method} {endpoint.RoutePattern.RawText}";
        Assert.NotEmpty(served);
        Assert.Equal(served.Order(StringComparer.Ordinal), described.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Swagger_UI_is_not_served_without_TLS()
    {
        using var response = await _rig.Http.GetAsync("/swagger/", Ct);

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }

    private async Task<string> ScrapeUntilAsync(Func<string, bool> isSo)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(TimeSpan.FromSeconds(60));
        while (true)
        {
            using var response = await _http.GetAsync("/metrics", timeoutCts.Token);
            if (await response.Content.ReadAsStringAsync(Ct) is var text && isSo(text))
                return text;
        }
    }

    [GeneratedRegex("""^[a-z_][a-z0-9_]*\{([a-z]+="[^"]*",?)*\} [0-9.Ee+-]+$""")]
    private static partial Regex MetricLine();
}
