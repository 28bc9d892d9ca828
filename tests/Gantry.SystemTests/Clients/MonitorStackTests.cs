using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>One cluster with the real Prometheus, Alertmanager, cAdvisor and node-exporter, and a real receiver of traces.</summary>
public sealed partial class MonitorStackTests
{
    private const string TraceReceiver = "/opt/aspire-dashboard/Aspire.Dashboard";
    private const string Otlp = "http://127.0.0.1:4318";

    private const string Shop = """
        services:
          web:
            image: busybox:1.36
            command: [sh, -c, "mkdir /w; echo ok >/w/index.html; echo 'shop_orders 7' >/w/m.txt; exec httpd -f -p 80 -h /w"]
            stop_signal: SIGKILL
            networks: [scrape]
            labels: {prometheus.io/scrape: "true", prometheus.io/port: "80", prometheus.io/path: /m.txt}
            x-gantry:
              ingress: [{host: shop.test, port: 80}]
              autoscale: {max: 4, requests: 10, scale_down_delay: 15s}
        networks:
          scrape: {name: monitor_scrape, external: true}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_works_from_a_deploy_and_a_load_step_to_the_loss_of_a_node()
    {
        Assert.SkipUnless(
            File.Exists($"{MonitoredCluster.Programs}/cadvisor"),
            "No Prometheus: run ./dev install test."
        );
        await using var lab = await MonitoredCluster.StartAsync(
            new Dictionary<string, string> { ["GANTRY_OTLP_ENDPOINT"] = Otlp },
            Ct
        );
        using var traces = lab.Cluster.ServerMachine.Network.Start(
            "env",
            $"HOME={lab.Home}",
            "ASPNETCORE_URLS=http://127.0.0.1:18888",
            $"ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL={Otlp}",
            "ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true",
            "ASPIRE_DASHBOARD_API_ENABLED=true",
            TraceReceiver
        );
        await lab.InitAsync();

        await ReadTraceOfDeployAsync(lab);
        await StepLoadAsync(lab);
        await CheckPartsAsync(lab);
        await CheckWithPromtoolAsync(lab);
        await LoseNodeAsync(lab);

        await lab.RunAsync(
            $"{Guide.ReadScript("monitoring.md", "Stop the monitor stack")}\n! gantry monitor status || exit 1\ngantry monitor init --yes"
        );
        Assert.NotEmpty(await lab.QueryAsync("min_over_time(gantry_node_up[1h]) == 0"));
    }

    private static async Task ReadTraceOfDeployAsync(MonitoredCluster lab)
    {
        const string Spans =
            "curl -fsS --retry 60 --retry-delay 1 --retry-all-errors 'http://127.0.0.1:18888/api/telemetry/spans?limit=1000'";
        await File.WriteAllTextAsync(Path.Combine(lab.Home, "shop.yaml"), Shop, Ct);
        await lab.RunAsync($"{Spans}; gantry deploy -f shop.yaml shop");

        List<JsonNode> spans = [];
        await lab.WaitUntilAsync(
            async () =>
                (spans = [.. FindSpans(JsonNode.Parse(await lab.RunAsync(Spans)))]).Exists(span =>
                    $"{span["name"]}" == "deploy shop"
                ),
            "the trace of the deploy arrives"
        );
        var task = spans.Single(span => $"{span["name"]}" == "task shop_web.1");
        Assert.Equal(
            ["deploy shop", "PUT /v1/stacks/{name}"],
            [$"{GetParent(task)["name"]}", $"{GetParent(GetParent(task))["name"]}"]
        );
        Assert.Contains(spans, span =>
            $"{span["parentSpanId"]}" == $"{task["spanId"]}" && $"{span["name"]}" == "assigned"
        );
        Assert.Matches("container.id.*[0-9a-f]{64}", task.ToJsonString());

        JsonNode GetParent(JsonNode child) => spans.Single(span => $"{span["spanId"]}" == $"{child["parentSpanId"]}");
    }

    private static IEnumerable<JsonNode> FindSpans(JsonNode? node) =>
        node switch
        {
            JsonObject span when span.ContainsKey("spanId") => [span],
            JsonObject members => members.SelectMany(member => FindSpans(member.Value)),
            JsonArray items => items.SelectMany(FindSpans),
            _ => [],
        };

    private static async Task StepLoadAsync(MonitoredCluster lab)
    {
        var worker = lab.Cluster.Workers[0].Machine;
        await worker.Network.RunAsync(
            Ct,
            "curl",
            "-fsS",
            "--retry",
            "20",
            "--retry-delay",
            "1",
            "--retry-all-errors",
            "-H",
            "Host: shop.test",
            "http://127.0.0.1/"
        );
        using (
            var load = worker.Network.Start(
                "h2load",
                "--h1",
                "--rps",
                "45",
                "-D",
                "600",
                "-H",
                ":authority: shop.test",
                "http://127.0.0.1/"
            )
        )
        {
            await WaitForReplicasAsync(4);
            await lab.RunAsync("gantry deploy -f shop.yaml shop");
            await lab.WaitUntilAsync(
                async () => (await lab.QueryAsync("shop_orders{job=\"shop_web\"} == 7")).Count == 4,
                "Prometheus scrapes the new tasks"
            );
            load.Kill();
        }

        await WaitForReplicasAsync(1);
        var steps = StepRegex().Matches(await lab.RunAsync("gantry events --filter type=service.autoscaled"));
        Assert.Matches(
            @"^\++-+$",
            string.Concat(
                steps.Select(step => string.CompareOrdinal(step.Groups[1].Value, step.Groups[2].Value) < 0 ? '+' : '-')
            )
        );

        Task WaitForReplicasAsync(int count) =>
            lab.WaitUntilAsync(
                async () =>
                    (await lab.Cluster.Server.Api.GetServicesAsync("shop", Ct)).Single() is var web
                    && (web.Wanted, web.InService) == (count, count),
                $"the service has {count} replicas"
            );
    }

    private static async Task CheckPartsAsync(MonitoredCluster lab)
    {
        // Grafana, Loki and Alloy are stand-ins that run and do nothing, which the status must notice.
        string[] expected = ["alertmanager", "cadvisor", "gantry", "node-exporter", "prometheus", "shop_web"];
        await lab.WaitUntilAsync(
            async () =>
                JsonNode.Parse(
                    (await lab.Admin.RunAsync(Ct, "monitor", "status", "-o", "json")).Expect(ExitCode.Error).Output
                )!["parts"]!
                    .AsArray()
                    .Where(part => (bool)part!["isWorking"]!)
                    .Select(part => $"{part!["name"]}")
                    .Order(StringComparer.Ordinal)
                    .SequenceEqual(expected),
            "the real parts work"
        );

        await lab.RunAsync(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a.test -addext subjectAltName=DNS:a.test -keyout key -out cert 2>&1; gantry certificate create a --cert cert --key key"
        );
        var queries =
            from file in Directory.EnumerateFiles(Path.Combine(lab.Home, "monitor/dashboards"))
            from panel in JsonNode.Parse(File.ReadAllText(file))!["panels"]!.AsArray()
            where $"{panel["datasource"]!["type"]}" == "prometheus"
            from target in panel["targets"]!.AsArray()
            select VariableRegex()
                .Replace($"{target["expr"]}", variable => variable.Value == "$service" ? "shop_web" : "10m");
        foreach (var query in queries)
            await lab.WaitUntilAsync(async () => (await lab.QueryAsync(query)).Count > 0, $"{query} has data");
    }

    private static async Task CheckWithPromtoolAsync(MonitoredCluster lab) =>
        await lab.RunAsync(
            $"""
            PATH={MonitoredCluster.Programs}:$PATH
            curl -fsS {lab.Cluster.Server.Telemetry}metrics | promtool check metrics
            gantry exec monitor_prometheus promtool check config /etc/prometheus/prometheus.yml </dev/null
            promtool check rules monitor/rules.yml
            cp {Path.Combine(AppContext.BaseDirectory, "Clients", "rules-test.yml")} monitor/
            promtool test rules monitor/rules-test.yml
            """
        );

    private static async Task LoseNodeAsync(MonitoredCluster lab)
    {
        var victim = lab.FindVictim();
        await victim.Machine.PowerOffAsync(Ct);
        await lab.WaitUntilAsync(
            () => Task.FromResult(lab.CountAlertmanagerMessages("firing") > 0),
            "Alertmanager reports the node"
        );
        Assert.Equal(1, lab.CountOwnMessages(isResolved: false));
        Assert.Single(lab.Receiver.List("/gantry"));

        await lab.PowerOnAsync(victim);
        await lab.WaitUntilAsync(
            () =>
                Task.FromResult(
                    lab.CountOwnMessages(isResolved: true) == 1 && lab.CountAlertmanagerMessages("resolved") > 0
                ),
            "both report that it is back"
        );
    }

    [GeneratedRegex(@"from (\d) to (\d)")]
    private static partial Regex StepRegex();

    [GeneratedRegex(@"\$\w+")]
    private static partial Regex VariableRegex();
}
