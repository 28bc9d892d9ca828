using System.Globalization;
using Gantry.Benchmarks;
using Gantry.Benchmarks.Servers;

if (args is [PlainYarp.Command, var http, var https, var pem, var origin])
{
    await PlainYarp.RunAsync(
        int.Parse(http, CultureInfo.InvariantCulture),
        int.Parse(https, CultureInfo.InvariantCulture),
        pem,
        origin
    );
    return 0;
}

if (args is ["--list"])
{
    foreach (var benchmark in BenchmarkList.All)
        Console.WriteLine($"{benchmark.Name, -20} {benchmark.Summary}");
    return 0;
}

var chosen = BenchmarkList.Choose(args);
if (chosen.Count == 0)
{
    var names = string.Join(", ", BenchmarkList.All.Select(b => b.Name));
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
var isWholeSummary = BenchmarkList.Summary.All(chosen.Contains);
List<Figure> measured = [];
foreach (var benchmark in chosen)
{
    Console.WriteLine($"== {benchmark.Name}: {benchmark.Summary}");
    var figures = await benchmark.RunAsync(run, interrupted.Token);
    foreach (var figure in figures)
        Console.WriteLine(figure);

    // The rows that the summary shows are all from its run, so that the table agrees with it.
    if (isWholeSummary || figures.All(figure => figure.Comparison is null))
        await results.WriteAsync(benchmark.Name, figures, interrupted.Token);
    measured.AddRange(figures);
}

if (isWholeSummary)
    await results.WriteSummaryAsync(measured, interrupted.Token);
return measured.Exists(figure => figure.IsMissed) ? 1 : 0;
