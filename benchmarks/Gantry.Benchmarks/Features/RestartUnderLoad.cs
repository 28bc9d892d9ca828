using Gantry.SystemTests.Labs;

namespace Gantry.Benchmarks.Features;

/// <summary>Kills containers of one stack while their node works on the files of another. None is killed twice, so none waits for a backoff.</summary>
internal sealed class RestartUnderLoad(WorkloadShell shell)
{
    private const int Files = 50_000;
    private const int KillsPerJob = 5;

    private const string KillNext = """
        id=$(head -n 1 victims); sed -i 1d victims
        docker kill "$id"
        until engine "containers/$id/json" | grep -F '"Running":true' >/dev/null; do sleep 0.02; done
        """;

    private static readonly (string Name, string Prepare, string Script)[] Jobs =
    [
        ("backs up", "", "gantry backup run app_web"),
        ("moves away", """gantry node uncordon "$WORKER" """, """gantry volume move app_data --to "$WORKER" """),
        ("receives", "", """gantry volume move app_data --to "$SERVER" """),
        (
            "removes",
            """
            gantry node cordon "$WORKER"; rm -r files; N=$((N * 2 / 5)) copy_files
            service web 'volumes: [./files:/files:ro]' | project >site.yaml; gantry deploy site -f site.yaml --yes
            """,
            "gantry stack rm site --yes; gantry down --volumes --yes; sync"
        ),
    ];

    public static Benchmark Benchmark { get; } =
        new("restarts", $"a killed container, while its node works on {Files:#,0} files", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var shell = new WorkloadShell(cluster, Files, run.Time);
        await shell.SetUpAsync(
            $$"""
            service web 'deploy: {replicas: {{KillsPerJob * (Jobs.Length + 1)}}}' | project >victims.yaml
            gantry deploy victims -f victims.yaml --yes; docker ps -qf name=victims-web >victims
            copy_files; deploy_volume; sync
            """,
            ct
        );
        return await new RestartUnderLoad(shell).MeasureAsync(ct);
    }

    private async Task<List<Figure>> MeasureAsync(CancellationToken ct)
    {
        var usual = Samples.Median(await KillWhileAsync(() => true, ct));
        List<Figure> figures = [];
        foreach (var (name, prepare, script) in Jobs)
        {
            await shell.TimeAsync($"{prepare}\nsync", ct);
            var work = shell.TimeAsync(script, ct);
            var slowest = (await KillWhileAsync(() => !work.IsCompleted, ct)).Max();
            await work;
            figures.Add(
                new(
                    $"the slowest restart while the node {name} data ({slowest:0.00} s), over the usual one ({usual:0.00} s)",
                    slowest / usual,
                    "×",
                    Target.AtMost(2)
                )
            );
        }

        return figures;
    }

    private async Task<List<double>> KillWhileAsync(Func<bool> isBusy, CancellationToken ct)
    {
        List<double> seconds = [];
        while (seconds.Count < KillsPerJob && isBusy())
        {
            // Spreads the kills over the phases of the work.
            await shell.TimeAsync("sleep 1", ct);
            seconds.Add(await shell.TimeAsync(KillNext, ct));
        }

        return seconds;
    }
}
