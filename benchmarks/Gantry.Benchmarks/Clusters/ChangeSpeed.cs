using System.Globalization;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>The everyday changes of a small project, beside Docker Compose with the same file on the same engine.</summary>
internal sealed class ChangeSpeed(TimeProvider time, ServerProcess server, HttpClient http)
{
    private const string Compose = "docker-compose-5.5.1";
    private const string Peer = "Compose 5.5.1";
    private const int Rounds = 5;

    private const string Web = """
        image: busybox:1.36
            init: true
            command: [sh, -c, 'cat /proc/sys/kernel/random/uuid >/tmp/index.html; exec httpd -f -p 8000 -h /tmp']
            environment: {VERSION: $VERSION}
        """;

    // Prints the milliseconds until the old tasks have ended, and returns after the watch.
    private const string TimeUntilLive = """
        start=$(date +%s%3N)
        gantry up --yes | while read -r line; do
          case $line in *" is live after "*) echo $(($(date +%s%3N) - start)) ;; esac
        done
        """;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    public static Benchmark Benchmark { get; } =
        new("changes", "a changed variable, a restart and a stop-first update, over Compose", MeasureAsync);

    private static async Task<IReadOnlyList<Figure>> MeasureAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var engine = new LocalEngine();
        await engine.InitializeAsync();
        await using var server = await ServerProcess.StartAsync(engine, ct);
        using var http = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero }
        );

        var speed = new ChangeSpeed(run.Time, server, http);
        return
        [
            await speed.TimeVariableAsync("a changed variable of three services", "", target: 1.4, ct),
            await speed.TimeVariableAsync(
                "the same with health checks",
                ", healthcheck: {test: [CMD, 'true'], interval: 1s}",
                target: 1,
                ct
            ),
            .. await speed.TimeSingleReplicaAsync(ct),
        ];
    }

    private static Figure Compare(string what, List<(double Ours, double Theirs)> pairs, double target)
    {
        var (ours, theirs) = (
            Samples.Median(pairs.Select(pair => pair.Ours)),
            Samples.Median(pairs.Select(pair => pair.Theirs))
        );
        return new Figure(
            $"{what} ({ours:0.00} s), over {Peer} ({theirs:0.00} s)",
            ours / theirs,
            "×",
            Target.AtMost(target)
        );
    }

    private async Task<Figure> TimeVariableAsync(string what, string settings, double target, CancellationToken ct)
    {
        var wait = settings == "" ? "" : "--wait";
        await CreateAsync(
            $$$"""
            x-service: &service {image: 'busybox:1.36', init: true, command: sleep 1d, environment: {VERSION: $VERSION}{{{settings}}} }
            services:
              web:
                <<: *service
                command: httpd -f -p 8000
                depends_on: [cache]
                deploy: {replicas: 2}
                x-gantry: {ingress: {host: shop.test, port: 8000}}
              worker: {<<: *service, depends_on: [cache]}
              cache: *service
            """,
            ct
        );

        List<(double, double)> pairs = [];
        for (var version = 1; version <= Rounds; version++)
        {
            var ours = await RunAsync($"export VERSION={version}\n{TimeUntilLive}", ct);
            var began = time.GetTimestamp();
            await RunAsync($"VERSION={version} {Compose} -p reference up -d {wait}", ct);
            pairs.Add(
                (double.Parse(ours, CultureInfo.InvariantCulture) / 1000, time.GetElapsedTime(began).TotalSeconds)
            );
        }

        await RemoveAsync(ct);
        return Compare(what, pairs, target);
    }

    private async Task<IReadOnlyList<Figure>> TimeSingleReplicaAsync(CancellationToken ct)
    {
        var port = Ports.FindFree();
        var (ours, theirs) = (server.Ingress, new Uri($"http://127.0.0.1:{port}"));
        await File.WriteAllTextAsync(
            $"{server.Folder}/port.yaml",
            $"services: {{web: {{ports: ['127.0.0.1:{port}:8000']}}}}",
            ct
        );
        const string Reference = $"{Compose} -p reference -f compose.yaml -f port.yaml";
        await CreateAsync(
            $$$"""
            services:
              web:
                {{{Web}}}
                volumes: [uploads:/uploads]
                x-gantry: {ingress: {host: shop.test, port: 8000}}
            volumes: {uploads: }
            """,
            ct
        );
        await RunAsync($"VERSION=0 {Reference} up -d", ct);

        List<(Replacement Ours, Replacement Theirs)> restarts = [],
            updates = [];
        for (var version = 1; version <= Rounds; version++)
        {
            updates.Add(
                (
                    await ObserveAsync(ours, $"VERSION={version} gantry up --yes", ct),
                    await ObserveAsync(theirs, $"VERSION={version} {Reference} up -d", ct)
                )
            );
            restarts.Add(
                (
                    await ObserveAsync(ours, "gantry restart web", ct),
                    await ObserveAsync(theirs, $"VERSION={version} {Reference} restart web", ct)
                )
            );
        }

        await RemoveAsync(ct);
        return
        [
            Compare(
                "restart of one container, until it answers",
                restarts.ConvertAll(pair => (pair.Ours.AnsweredAfter, pair.Theirs.AnsweredAfter)),
                target: 1.5
            ),
            Compare(
                "the longest time without an answer in a stop-first update",
                updates.ConvertAll(pair => (pair.Ours.LongestGap, pair.Theirs.LongestGap)),
                target: 1
            ),
            new Figure(
                "requests lost in these restarts and updates",
                restarts.Concat(updates).Sum(pair => pair.Ours.Lost),
                "",
                Target.AtMost(0)
            ),
        ];
    }

    /// <summary>Sends one request after the other while a command replaces the process that answers them.</summary>
    private async Task<Replacement> ObserveAsync(Uri page, string script, CancellationToken ct)
    {
        string? old;
        while ((old = await GetAsync(page, ct)) is null)
            await Task.Delay(Pause, time, ct);

        var (began, answeredAt) = (time.GetTimestamp(), time.GetTimestamp());
        var (longestGap, lost) = (0.0, 0);
        var command = RunAsync(script, ct);
        for (var answer = old; (answer is null || answer == old) && !command.IsFaulted; )
        {
            await Task.Delay(Pause, time, ct);
            answer = await GetAsync(page, ct);
            longestGap = Math.Max(longestGap, time.GetElapsedTime(answeredAt).TotalSeconds);
            if (answer is null)
                lost++;
            else
                answeredAt = time.GetTimestamp();
        }

        await command;
        return new Replacement(time.GetElapsedTime(began, answeredAt).TotalSeconds, longestGap, lost);
    }

    /// <returns>Null if the request has failed.</returns>
    private async Task<string?> GetAsync(Uri page, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, page) { Headers = { Host = "shop.test" } };
        try
        {
            using var response = await http.SendAsync(request, ct);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync(ct) : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task CreateAsync(string compose, CancellationToken ct)
    {
        await File.WriteAllTextAsync($"{server.Folder}/compose.yaml", $"name: shop\n{compose}", ct);
        await RunAsync($"export VERSION=0; gantry up --yes; {Compose} -p reference up -d", ct);
    }

    private Task<string> RemoveAsync(CancellationToken ct) =>
        RunAsync($"gantry stack rm shop --volumes --yes; VERSION=0 {Compose} -p reference down -v", ct);

    private async Task<string> RunAsync(string script, CancellationToken ct)
    {
        var command = new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };
        return (await command.RunScriptAsync(script, ct)).ExpectSuccess().Output;
    }

    /// <summary>Times are in seconds.</summary>
    private sealed record Replacement(double AnsweredAfter, double LongestGap, int Lost);
}
