using Gantry.Benchmarks;
using Gantry.Benchmarks.Clusters;
using Gantry.Benchmarks.Compose;
using Gantry.Benchmarks.Servers;
using Gantry.Benchmarks.State;

Benchmark[] summary =
[
    CommandStart.Benchmark,
    DeploySpeed.Benchmark,
    RollingUpdateSpeed.Benchmark,
    FailoverSpeed.Benchmark,
    DatabaseRestartSpeed.Benchmark,
    IngressSpeed.Benchmark,
    StrangerMemory.Benchmark,
    DnsSpeed.Benchmark,
    RegistrySpeed.Benchmark,
    CostAtRest.Benchmark,
];

// The benchmarks run sequentially in this order, so that each has the machine to itself.
Benchmark[] all =
[
    .. summary,
    PackageSize.Benchmark,
    ComposeReading.Benchmark,
    UsageHistoryMemory.Benchmark,
    TokenTiming.Benchmark,
    ReleaseSpeed.Benchmark,
    ProjectSpeed.Benchmark,
    ChangeSpeed.Benchmark,
    ServerUnderStrain.Benchmark,
    OpenPages.Benchmark,
    SessionScale.Benchmark,
    Growth.Benchmark,
    FiftyNodes.Benchmark,
    AlertSpeed.Benchmark,
    NodeLossSpeed.Benchmark,
    ClusterDeploySpeed.Benchmark,
    UpdateLossBesideSwarm.Benchmark,
    VolumeMoveSpeed.Benchmark,
    BackupSpeed.Benchmark,
    RecoverySpeed.Load,
    RecoverySpeed.Recovery,
    DatabaseUpdateSpeed.Benchmark,
    DatabaseUpgradeSpeed.Benchmark,
    StandbyRepairCost.Benchmark,
    MassFailureLoss.Benchmark,
    ProjectFileSpeed.Benchmark,
    FileMergeSpeed.Benchmark,
    KeptLogSpeed.Search,
    KeptLogSpeed.Update,
    OutageTable.Benchmark,
    GitSourceCost.Push,
    GitSourceCost.AtRest,
    BuildSpeed.Benchmark,
    PortForwardSpeed.Benchmark,
    ProvisioningSpeed.Benchmark,
    ImageTransferSpeed.Benchmark,
    ImageEditSpeed.Benchmark,
    EndpointSpeed.Benchmark,
    RoutingRecoverySpeed.Benchmark,
    PageSpeed.Benchmark,
    FirstVisitSpeed.Benchmark,
    TrafficSpeed.Vip,
    TrafficSpeed.Mesh,
];

if (args is ["--list"])
{
    foreach (var benchmark in all)
        Console.WriteLine($"{benchmark.Name, -20} {benchmark.Summary}");
    return 0;
}

var chosen = all.Where(b =>
        args.Length == 0 || args.Contains(b.Name) || (args.Contains("summary") && summary.Contains(b))
    )
    .ToList();
if (chosen.Count == 0)
{
    var names = string.Join(", ", all.Select(b => b.Name));
    await Console.Error.WriteLineAsync($"No benchmark is called {string.Join(", ", args)}. There are: {names}.");
    return 2;
}

using var interrupted = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = true;
    interrupted.Cancel();
};

var binary = Environment.GetEnvironmentVariable("GANTRY_BINARY")
    ?? throw new InvalidOperationException(
        "GANTRY_BINARY names no published gantry. Run ./dev bench, which publishes one."
    );
var run = new BenchmarkRun(binary, TimeProvider.System);
var results = new ResultsFile(Path.Combine("benchmarks", "RESULTS.md"), TimeProvider.System);
List<Figure> measured = [];
foreach (var benchmark in chosen)
{
    Console.WriteLine($"== {benchmark.Name}: {benchmark.Summary}");
    var figures = await benchmark.RunAsync(run, interrupted.Token);
    foreach (var figure in figures)
        Console.WriteLine(figure);

    // Written after each: an interrupted run keeps what it has measured.
    await results.WriteAsync(benchmark.Name, figures, interrupted.Token);
    measured.AddRange(figures);
}

// The summary never mixes runs.
if (summary.All(chosen.Contains))
    await results.WriteSummaryAsync(measured, interrupted.Token);
return measured.Exists(figure => figure.IsMissed) ? 1 : 0;
