using System.Globalization;
using Gantry.Benchmarks.Servers;
using Gantry.Client.Routes;
using Gantry.Model.Deployments;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Stacks that follow a repository on loopback, over stacks that are deployed by hand.</summary>
internal static class GitSourceCost
{
    private const int Rounds = 7;
    private const int Stacks = 20;

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);

    // A multiple of the default interval.
    private static readonly TimeSpan Measure = TimeSpan.FromMinutes(3);

    public static Benchmark Push { get; } =
        new("git-push", "from a push with a webhook until it is live", TimePushesAsync);

    public static Benchmark AtRest { get; } =
        new("git-at-rest", "CPU with 20 stacks that follow one repository", MeasureRestAsync);

    private static async Task<IReadOnlyList<Figure>> TimePushesAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var engine = new LocalEngine();
        await engine.InitializeAsync();
        await using var git = await GitServer.StartAsync();
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await git.CommitAsync("0", [("compose.yaml", Compose(0))]);
        await DeployAsync(server, ct, "pushed", "--git", git.GetUrl(), "--interval", "24h");
        await DeployAsync(server, ct, "plain", "-f", git.GetPath("compose.yaml"));

        List<(double Pushed, double Plain)> times = [];
        for (var round = 1; round <= Rounds; round++)
        {
            await git.CommitAsync($"{round}", [("compose.yaml", Compose(round))]);
            times.Add(
                (
                    await TimeAsync("pushed", round, SendWebhookAsync),
                    await TimeAsync("plain", round, () =>
                        DeployAsync(server, ct, "plain", "--detach", "-f", git.GetPath("compose.yaml"))
                    )
                )
            );
        }

        var (pushed, plain) = (
            Samples.Median(times.Select(pair => pair.Pushed)),
            Samples.Median(times.Select(pair => pair.Plain))
        );
        return
        [
            new Figure(
                $"from the webhook until two replicas are replaced ({pushed:0.00} s), over gantry deploy ({plain:0.00} s)",
                pushed / plain,
                "×",
                Target.AtMost(1.2)
            ),
        ];

        async Task SendWebhookAsync()
        {
            using var response = await server.Api.OpenAsync(SourceApi.Poll.Bind("pushed"), ct);
            response.EnsureSuccessStatusCode();
        }

        async Task<double> TimeAsync(string stack, int round, Func<Task> start)
        {
            var began = run.Time.GetTimestamp();
            await start();
            await server.WaitUntilAsync(
                async token =>
                    (await server.Api.GetAsync(DeploymentApi.List, token)).Items.Any(deployment =>
                        (deployment.Stack, deployment.ToRevision) == (stack, round + 1) && deployment.LiveAt is not null
                    ),
                Eventually.WaitTimeout,
                $"{stack} is deployed",
                ct
            );
            var seconds = run.Time.GetElapsedTime(began).TotalSeconds;
            await server.WaitUntilAsync(
                async token =>
                    (await server.Api.GetAsync(DeploymentApi.List, token)).Items.All(deployment =>
                        deployment.State == DeploymentState.Succeeded
                    ),
                Eventually.WaitTimeout,
                "the watch has ended",
                ct
            );
            return seconds;
        }
    }

    private static async Task<IReadOnlyList<Figure>> MeasureRestAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var engine = new LocalEngine();
        await engine.InitializeAsync();
        await using var git = await GitServer.StartAsync();
        await using var following = await ServerProcess.StartAsync(engine, ct);
        await using var plain = await ServerProcess.StartAsync(engine, ct);
        await git.CommitAsync("0", [("compose.yaml", $"{Sleeper.Compose(replicas: 1)}\n    network_mode: none")]);
        for (var index = 0; index < Stacks; index++)
        {
            await DeployAsync(following, ct, $"following{index}", "--git", git.GetUrl());
            await DeployAsync(plain, ct, $"plain{index}", "-f", git.GetPath("compose.yaml"));
        }

        await Task.Delay(Settle, run.Time, ct);
        var start = (Following: ReadTicks(following), Plain: ReadTicks(plain));
        await Task.Delay(Measure, run.Time, ct);
        var (ours, theirs) = (ReadTicks(following) - start.Following, ReadTicks(plain) - start.Plain);
        return
        [
            new Figure(
                $"CPU of Gantry and git with 20 following stacks ({ours} ticks), over 20 others ({theirs})",
                ours / theirs,
                "×",
                Target.AtMost(1.1)
            ),
        ];
    }

    private static string Compose(int version) =>
        $"{Sleeper.Compose(replicas: 2)}\n    environment: [VERSION={version}]";

    private static async Task DeployAsync(ServerProcess server, CancellationToken ct, params string[] arguments) =>
        (
            await new GantryCommand(server.Folder).RunAsync(
                ct,
                ["--host", $"unix://{server.SocketPath}", "deploy", "--yes", .. arguments]
            )
        ).ExpectSuccess();

    // source: proc_pid_stat(5), fields 14 to 17, which include the children that have ended
    private static double ReadTicks(ServerProcess server) =>
        File.ReadAllText($"/proc/{server.ProcessId}/stat")
            .Split(' ')[13..17]
            .Sum(field => long.Parse(field, CultureInfo.InvariantCulture));
}
