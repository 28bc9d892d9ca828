using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Tests the answers that dig and kdig get from the DNS of a network, and from dnsmasq with the exported hosts file.
/// </summary>
public sealed class DnsToolTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: httpd -f -p 80 -h /etc
            stop_signal: SIGKILL
            ports: [{target: 80, name: http}]
            deploy: {replicas: 2}
          db:
            image: busybox:1.36
            command: httpd -f -p 80 -h /etc
            stop_signal: SIGKILL
            expose: [5432]
            deploy: {replicas: 3, endpoint_mode: dnsrr}
        """;

    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Both_DNS_tools_and_dnsmasq_agree_on_every_record_type()
    {
        var stack = RandomStack.CreateName("names");
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, "compose.yaml"), Compose, Ct);
        (await RunAsync("deploy", stack, "--yes")).ExpectSuccess();
        var container = (
            await HostTool.RunAsync(Ct, "docker", "ps", "-q", "--filter", $"network={stack}_default")
        ).Split('\n')[0];
        string[] inside =
        [
            "nsenter",
            "-n",
            "-t",
            await HostTool.RunAsync(Ct, "docker", "inspect", "-f", "{{.State.Pid}}", container),
        ];
        var gateway = await HostTool.RunAsync(
            Ct,
            "docker",
            "network",
            "inspect",
            "-f",
            "{{(index .IPAM.Config 0).Gateway}}",
            $"{stack}_default"
        );
        var hosts = Path.Combine(_server.Folder, "hosts");
        await File.WriteAllTextAsync(hosts, (await RunAsync("network", "export", "hosts")).ExpectSuccess().Output, Ct);
        using var dnsmasq = await Dnsmasq.StartAsync(hosts, Ct);

        var lines = (await File.ReadAllLinesAsync(hosts, Ct))
            .Select(l => l.Split(' '))
            .Where(l => l[1].EndsWith($".{stack}.gantry.internal", StringComparison.Ordinal))
            .ToList();
        Assert.Equal(6, lines.Count);
        string[][] questions =
        [
            .. lines
                .SelectMany(l => l.Skip(1))
                .Distinct()
                .SelectMany(name =>
                    (string[][])
                        [
                            ["A", name],
                            ["AAAA", name],
                            ["TXT", name],
                        ]
                ),
            .. lines.Select(l => (string[])["-x", l[0]]),
            ["A", $"nothing.{stack}.gantry.internal"],
            ["A", $"{stack}.gantry.internal"],
        ];
        foreach (var question in questions)
        {
            var ours = await QueryAsync([.. inside, "dig", $"@{gateway}", .. question]);
            Assert.Equal(ours, await QueryAsync([.. inside, "kdig", $"@{gateway}", .. question]));
            Assert.Equal(ours, await QueryAsync([.. inside, "kdig", $"@{gateway}", "+tcp", .. question]));
            Assert.Equal(ours, await QueryAsync(["dig", "@127.0.0.1", "-p", $"{dnsmasq.Port}", .. question]));
        }

        string[] ports =
        [
            "NOERROR",
            $"_http._tcp.web.{stack}.gantry.internal. SRV 0 1 80 web.{stack}.gantry.internal.",
        ];
        Assert.Equal(ports, await QueryAsync([.. inside, "dig", $"@{gateway}", "SRV", ports[1].Split(' ')[0]]));
        Assert.Equal(ports, await QueryAsync([.. inside, "kdig", $"@{gateway}", "SRV", ports[1].Split(' ')[0]]));
        Assert.Equal(4, (await QueryAsync([.. inside, "kdig", $"@{gateway}", "SRV", "db"])).Count);
        Assert.Equal(["REFUSED"], await QueryAsync(["kdig", $"@{gateway}", "web"]));

        // All of these queries were answered above, and only the nonexistent name returned an error.
        var requested = Path.Combine(_server.Folder, "questions");
        await File.WriteAllLinesAsync(
            requested,
            [
                .. questions.Select(q =>
                    q is ["-x", var ip]
                        ? $"{string.Join('.', Enumerable.Reverse(ip.Split('.')))}.in-addr.arpa PTR"
                        : $"{q[1]} {q[0]}"
                ),
                "db SRV",
            ],
            Ct
        );
        Assert.Matches(
            $@"Response codes: +NOERROR {questions.Length} \(.*\), NXDOMAIN 1 \([^,]*\n",
            await HostTool.RunAsync(Ct, [.. inside, "dnsperf", "-s", gateway, "-d", requested, "-n", "1"])
        );
        Assert.Contains(
            "gantry.internal",
            (await RunAsync("network", "export", "corefile")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );

        var zone = Path.Combine(_server.Folder, "zone");
        await File.WriteAllTextAsync(zone, (await RunAsync("network", "export", "zone")).ExpectSuccess().Output, Ct);
        await HostTool.RunAsync(Ct, "kzonecheck", "-o", "gantry.internal", zone);
        Assert.Contains(ports[1], await File.ReadAllLinesAsync(zone, Ct));
        (await RunAsync("stack", "rm", stack, "--yes")).ExpectSuccess();
    }

    /// <returns>
    /// The status, then the answers in alphabetical order, without their times to live, which are at most 5 s.
    /// </returns>
    private static async Task<IReadOnlyList<string>> QueryAsync(string[] command)
    {
        var text = await HostTool.RunAsync(Ct, [.. command, "+noauthority", "+noadditional"]);
        var lines = text.Split('\n');
        var status = lines
            .First(l => l.Contains("status: ", StringComparison.Ordinal))
            .Split("status: ")[1]
            .Split([',', ';'])[0];
        var records = lines
            .Where(l => l.Length > 0 && l[0] != ';')
            .Select(l => l.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .ToList();
        Assert.All(records, record => Assert.Matches("^[0-5]$", record[1]));
        return [status, .. records.Select(f => string.Join(' ', [f[0], .. f[3..]])).Order(StringComparer.Ordinal)];
    }

    private Task<CommandOutcome> RunAsync(params string[] arguments) =>
        new GantryCommand(_server.Folder).RunAsync(Ct, ["--host", $"unix://{_server.SocketPath}", .. arguments]);
}
