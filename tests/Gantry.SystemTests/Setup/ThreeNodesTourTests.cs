using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>
/// Follows docs/cluster.md and the sample on three machines, and serves a website on them.
/// <c>./dev test-long engines</c> runs it on newer engines, too.
/// </summary>
public sealed class ThreeNodesTourTests
{
    private const string Website = """
        services:
          web:
            image: busybox:1.36
            init: true
            command: [sh, -c, "echo hello >/index.html; exec httpd -f -p 8080 -h /"]
            deploy: {replicas: 2, placement: {constraints: [node.hostname != m3]}}
            x-gantry: {ingress: {host: app.example.com, port: 8080, tls: auto}}
          client:
            image: busybox:1.36
            init: true
            command: sleep 100000
            deploy: {placement: {constraints: [node.hostname == m3]}}
        """;

    private LabCluster _cluster = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IReadOnlyList<LabMachine> Machines => _cluster.Lab.Machines;

    [Fact]
    public async Task The_tour_works_to_its_last_line_and_one_certificate_serves_on_every_node()
    {
        using var acme = new AcmeServer();
        await using var cluster = _cluster = await LabCluster.StartAsync(workers: 2, Ct, variables: acme.Variables);

        await FollowReadmeAsync();
        await FollowSampleAsync();
        await ServeWebsiteAsync(acme);
    }

    private async Task FollowReadmeAsync()
    {
        var readme = await File.ReadAllTextAsync(Path.Combine(Root(), "docs", "cluster.md"), Ct);
        var commands = new Queue<string>(
            readme
                .Split("## Grow to three machines")[1]
                .Split("## Next steps")[0]
                .Split('\n')
                .Select(line =>
                    line.TrimStart('$', ' ')
                        .Split(" #")[0]
                        .Trim()
                        .Replace("samples/", $"{Root()}/samples/", StringComparison.Ordinal)
                        .Replace("three", "m3", StringComparison.Ordinal)
                )
                .Where(line =>
                    line.StartsWith("gantry ", StringComparison.Ordinal)
                    && !line.StartsWith("gantry worker", StringComparison.Ordinal)
                )
        );

        // The lab's workers have joined with such a command.
        await NextAsync($"gantry worker --join https://{Machines[0].Address}:4000 --token gantry-join-");
        await NextAsync(@"m1 +Ready[\s\S]*m2 +Ready[\s\S]*m3 +Ready");
        await NextAsync("hello deployed in");
        await NextAsync(@"hello_web\.\d +busybox:1.36 +m3 +Running");
        await Machines[2].CutAsync(Ct);
        await NextAsync("m3 +Down", isSoon: true);
        await NextAsync(@"^(?=(?:[\s\S]*?m[12] +Running +Running){3})[\s\S]*m3 +Shutdown +Lost", isSoon: true);
        await Machines[2].HealAsync(Ct);
        await _cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, Ct);
        await NextAsync("m1 +m3 ", isSoon: true);
        await NextAsync("", isSoon: true);
        await NextAsync("mesh MTU at most 1320");
        Assert.Empty(commands);

        async Task NextAsync(string expected, bool isSoon = false)
        {
            var (words, message) = (commands.Dequeue().Split(' ')[1..], "");
            await Eventually.HoldsAsync(
                async ct =>
                {
                    var outcome = await _cluster.RunGantryAsync(ct, words);
                    message = outcome.Output + outcome.Errors;
                    var holds = outcome.ExitCode == 0 && Regex.IsMatch(message, expected);
                    Assert.True(holds || isSoon, $"gantry {string.Join(' ', words)}: {message}");
                    return holds;
                },
                TimeSpan.FromMinutes(2),
                () =>
                    _cluster.FormatDiagnosticsAsync($"gantry {string.Join(' ', words)} says {expected}, not {message}"),
                Ct
            );
        }
    }

    private async Task FollowSampleAsync()
    {
        (
            await _cluster.RunGantryAsync(
                Ct,
                "deploy",
                "-f",
                Path.Combine(Root(), "samples", "three-nodes", "compose.yaml"),
                "sample"
            )
        ).ExpectSuccess();

        foreach (var machine in Machines)
            Assert.Matches(
                @"^web \S+ asked agent \S+$",
                await _cluster.Lab.Switch.RunAsync(
                    Ct,
                    "curl",
                    "-fsS",
                    "--noproxy",
                    "*",
                    $"http://{machine.Address}:8083/cgi-bin/ask"
                )
            );
        (await _cluster.RunGantryAsync(Ct, "stack", "rm", "sample", "hello", "--yes")).ExpectSuccess();
    }

    /// <summary>The ACME server sends its challenge to a worker on which no task of the website runs.</summary>
    private async Task ServeWebsiteAsync(AcmeServer acme)
    {
        acme.Enter = Machines[0].Network.Enter;
        await acme.StartAsync(httpPort: 80, tlsPort: 443, Ct, Machines[2].Address);
        var root = await acme.SaveRootAsync(Ct);

        await _cluster.Server.DeployAndWaitAsync("site", Website, Ct);

        var client = Machines[2]
            .Engine.Running()
            .Single(c => c.Name.StartsWith("site-client", StringComparison.Ordinal))
            .Id;
        string[] inside =
        [
            "nsenter",
            "-n",
            "-t",
            await Machines[2].Engine.RunDockerAsync(Ct, "inspect", "-f", "{{.State.Pid}}", client),
        ];

        // The server of a lab has its ingress on loopback, where only its own machine reaches it.
        await WaitUntilAnsweredAsync(Machines[0].Network.Enter, _cluster.Server.IngressTls.Authority);
        foreach (var worker in Machines.Skip(1))
            await WaitUntilAnsweredAsync(inside, $"{worker.Address}:443");

        Assert.Single((await _cluster.RunGantryAsync(Ct, "events")).Output.Split('\n'), l =>
            l.Contains("certificate.issued", StringComparison.Ordinal)
        );
        foreach (var name in (string[])["web", "web.site", "web.site.gantry.internal", "tasks.web", "1.web", "2.web"])
            Assert.Equal(
                "hello",
                await Machines[2]
                    .Engine.RunDockerAsync(Ct, "exec", client, "wget", "-q", "-O", "-", $"http://{name}:8080/")
            );
        (await _cluster.RunGantryAsync(Ct, "network", "check")).ExpectSuccess();

        Task WaitUntilAnsweredAsync(IReadOnlyList<string> from, string ingress) =>
            Eventually.HoldsAsync(
                async ct =>
                    (
                        await HostTool.TryRunAsync(
                            ct,
                            [
                                .. from,
                                "curl",
                                "-s",
                                "-m",
                                "5",
                                "--noproxy",
                                "*",
                                "--cacert",
                                root,
                                "--connect-to",
                                $"::{ingress}",
                                "https://app.example.com/",
                            ]
                        )
                    ).Output.Trim() == "hello",
                TimeSpan.FromSeconds(90),
                () => _cluster.FormatDiagnosticsAsync($"{ingress} answers over HTTPS"),
                Ct
            );
    }

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", ".."));
}
