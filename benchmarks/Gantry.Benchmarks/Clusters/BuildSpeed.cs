using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>A small Python application that the cluster builds, over <c>docker build</c> on its node.</summary>
internal sealed class BuildSpeed(BenchmarkRun run, GitServer git, ServerProcess server, HttpClient http)
{
    private const int Rounds = 7;

    /// <summary>That of the sandbox, which containers reach.</summary>
    private const string MirrorAddress = "192.0.2.2";

    /// <summary>What <c>docker build</c> runs. The client of the sandbox lacks it.</summary>
    private static readonly string DockerBuild =
        $"{Environment.GetEnvironmentVariable("GANTRY_DEV_CACHE")}/debian/builder/usr/libexec/docker/cli-plugins/docker-buildx build";

    private const string Dockerfile = """
        FROM lab/debian:12
        WORKDIR /app
        COPY app.py .
        CMD ["gunicorn", "--bind", ":8000", "app:app"]

        """;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public static Benchmark Benchmark { get; } = new("git-build", "from a push until its build answers", MeasureAsync);

    private static async Task<IReadOnlyList<Figure>> MeasureAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var engine = new LocalEngine();
        await engine.InitializeAsync();
        var host = $"{MirrorAddress}:{Ports.FindFree()}";
        using var mirror = await RegistryMirror.StartAsync(host, "lab/debian:12", [], ct);
        await BuilderImage.ImportAsync(socket: null, host, ct);
        await using var git = await GitServer.StartAsync();
        await using var server = await ServerProcess.StartAsync(engine, ct);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var speed = new BuildSpeed(run, git, server, http);
        await speed.PrepareAsync(ct);
        return [await speed.TimePushesAsync(ct)];
    }

    // A request takes about 5 ms of CPU, like the rendering of a page.
    private static string CreateApp(int version) =>
        $"import flask\napp = flask.Flask(__name__)\n@app.get('/')\ndef index():\n    sum(range(300_000))\n    return '{version}'\n";

    private static string Compose(string image, string host) =>
        $"services: {{web: {{{image}, x-gantry: {{ingress: {{host: {host}, port: 8000}}}}}}}}";

    private async Task PrepareAsync(CancellationToken ct)
    {
        await git.CommitAsync(
            "0",
            [
                ("compose.yaml", Compose("build: app", "pushed")),
                ("plain.yaml", Compose("image: 'plain:${VERSION}'", "plain")),
                ("app/Dockerfile", Dockerfile),
                ("app/app.py", CreateApp(0)),
            ]
        );
        await RunAsync(
            $"""
            gantry node update $(gantry node ls -q) --label-add gantry.build=true
            gantry cluster update --builder-image {BuilderImage.Name}
            gantry deploy pushed --yes --git {git.GetUrl()} --interval 24h
            """,
            ct
        );
        await DeployPlainAsync(0, ct);
    }

    private async Task<Figure> TimePushesAsync(CancellationToken ct)
    {
        List<(double Pushed, double Plain)> times = [];
        for (var round = 1; round <= Rounds; round++)
        {
            await git.CommitAsync($"{round}", [("app/app.py", CreateApp(round))]);
            times.Add(
                (
                    await TimeAsync("pushed", round, () => SendWebhookAsync(ct), ct),
                    await TimeAsync("plain", round, () => DeployPlainAsync(round, ct), ct)
                )
            );
        }

        var (pushed, plain) = (
            Samples.Median(times.Select(pair => pair.Pushed)),
            Samples.Median(times.Select(pair => pair.Plain))
        );
        return new Figure(
            $"from the webhook until the new version answers ({pushed:0.00} s), over docker build and gantry deploy ({plain:0.00} s)",
            pushed / plain,
            "×",
            Target.AtMost(1.3)
        )
        {
            Comparison = new("From a push until its build answers", "docker build and gantry up"),
        };
    }

    /// <returns>Seconds.</returns>
    private async Task<double> TimeAsync(string stack, int version, Func<Task> start, CancellationToken ct)
    {
        var began = run.Time.GetTimestamp();
        var starting = start();
        while (!starting.IsFaulted && await GetVersionAsync(stack, ct) != $"{version}")
            await Task.Delay(PollInterval, run.Time, ct);
        var seconds = run.Time.GetElapsedTime(began).TotalSeconds;

        await starting;
        await RunAsync(
            $"while gantry deployment ls | grep -q 'in progress' || docker ps | grep -q gantry-build; do sleep 0.2; done",
            ct
        );
        return seconds;
    }

    private async Task<string> GetVersionAsync(string host, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, server.Ingress) { Headers = { Host = host } };
        using var response = await http.SendAsync(request, ct);
        return await response.Content.ReadAsStringAsync(ct);
    }

    private async Task SendWebhookAsync(CancellationToken ct)
    {
        using var response = await server.Api.OpenAsync(SourceApi.Poll.Bind("pushed"), ct);
        response.EnsureSuccessStatusCode();
    }

    private Task DeployPlainAsync(int version, CancellationToken ct) =>
        RunAsync(
            $"{DockerBuild} -q -t plain:{version} {git.GetPath("app")}; VERSION={version} gantry deploy plain --yes -f {git.GetPath("plain.yaml")}",
            ct
        );

    private async Task RunAsync(string script, CancellationToken ct) =>
        (
            await new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" }.RunScriptAsync(
                script,
                ct
            )
        ).ExpectSuccess();
}
