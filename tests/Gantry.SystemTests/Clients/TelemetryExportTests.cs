using System.Text.Json.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>What a manager sends to other programs: metrics to VictoriaMetrics, and the audit log to rsyslog.</summary>
public sealed class TelemetryExportTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Metrics_reach_an_OTLP_receiver_that_starts_later_and_the_log_is_JSON()
    {
        const string Program = $"{MonitoredCluster.Programs}/victoria-metrics";
        const string Address = "127.0.0.1:8428";
        Assert.SkipUnless(File.Exists(Program), "No VictoriaMetrics: run ./dev install test.");
        var variables = new Dictionary<string, string>
        {
            ["GANTRY_OTLP_ENDPOINT"] = $"http://{Address}/opentelemetry",
            ["GANTRY_LOG_FORMAT"] = "json",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "1000",
        };
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct, variables: variables);
        var machine = cluster.ServerMachine.Network;

        using var receiver = machine.Start(
            Program,
            "-httpListenAddr",
            Address,
            "-storageDataPath",
            $"{cluster.Server.Folder}/metrics"
        );

        await Eventually.HoldsAsync(
            async ct =>
                (
                    await machine.RunAsync(
                        ct,
                        "sh",
                        "-c",
                        $"curl -s {Address}/api/v1/export -d match=gantry_node_up || true"
                    )
                ).Contains("\"node\":\"m1\"", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the metrics arrive"),
            Ct
        );
        Assert.All(cluster.Server.Log.Split('\n', StringSplitOptions.RemoveEmptyEntries), line =>
            Assert.NotNull(JsonNode.Parse(line)?["Message"])
        );
    }

    [Fact]
    public async Task The_audit_guide_works_and_syslog_gets_what_happened_during_its_outage_and_a_restart()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 1, Ct);
        var node = cluster.Nodes[0];
        var (plain, tls) = (Ports.FindFree(), Ports.FindFree());
        await cluster.FoundAsync();
        await File.WriteAllTextAsync(
            Path.Combine(node.Folder, "rsyslog.conf"),
            $$"""
            global(DefaultNetstreamDriverCAFile="{{node.Folder}}/syslog-ca.pem" DefaultNetstreamDriverCertFile="{{node.Folder}}/syslog-ca.pem" DefaultNetstreamDriverKeyFile="{{node.Folder}}/key")
            module(load="imudp")
            module(load="imtcp")
            input(type="imudp" address="127.0.0.1" port="{{plain}}")
            input(type="imtcp" address="127.0.0.1" port="{{plain}}")
            input(type="imtcp" address="127.0.0.1" port="{{tls}}" StreamDriver.Name="ossl" StreamDriver.Mode="1" StreamDriver.AuthMode="anon")
            template(name="fields" type="string" string="%app-name% %msgid% %msg%\n")
            action(type="omfile" file="{{node.Folder}}/received" template="fields")
            """,
            Ct
        );
        await cluster.RunAsync(
            node,
            $"""
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=syslog -addext subjectAltName=IP:127.0.0.1 -keyout key -out syslog-ca.pem 2>&1
            touch received; SYSLOG=127.0.0.1:{tls}
            {Guide.ReadScript("users.md", "Forward the audit log to syslog")}
            gantry secret create during-outage --generate 20
            {Guide.ReadScript("users.md", "Audit log")}
            {Guide.ReadScript("users.md", "Verify and export the audit log")}
            grep -q during-outage audit.jsonl
            while gantry audit forward; do :; done
            """
        );
        await node.Process.KillAsync(Ct);
        node.Start();
        using var rsyslog = System.Diagnostics.Process.Start(
            "rsyslogd",
            ["-n", "-iNONE", "-f", $"{node.Folder}/rsyslog.conf"]
        );
        try
        {
            await WaitForSecretAsync("during-outage");
            foreach (var scheme in (string[])["tcp", "udp"])
            {
                await cluster.RunAsync(
                    node,
                    $"gantry audit forward {scheme}://127.0.0.1:{plain}; gantry secret create by-{scheme} --generate 20"
                );
                await WaitForSecretAsync($"by-{scheme}");
            }

            await cluster.RunAsync(node, "gantry audit forward off");
            await cluster.WaitUntilAsync(
                () =>
                    File.ReadAllText(Path.Combine(node.Folder, "received"))
                        .Contains("ended the forwarding", StringComparison.Ordinal),
                "rsyslog knows who ended the forwarding"
            );
        }
        finally
        {
            rsyslog.Kill();
            await rsyslog.WaitForExitAsync(Ct);
        }

        Task WaitForSecretAsync(string name) =>
            cluster.WaitUntilAsync(
                () =>
                    File.ReadLines(Path.Combine(node.Folder, "received"))
                        .Any(line =>
                            line.StartsWith("gantry secret.set {", StringComparison.Ordinal)
                            && line.Contains(name, StringComparison.Ordinal)
                        ),
                $"rsyslog has the secret {name}"
            );
    }
}
