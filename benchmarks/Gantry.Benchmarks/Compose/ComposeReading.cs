using System.Globalization;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Compose;

namespace Gantry.Benchmarks.Compose;

/// <summary>Measures the cost of reading a large compose file and malicious ones (S21 to S23, S27).</summary>
internal static class ComposeReading
{
    private const string Service = """
          s%:
            image: registry.example/app:${TAG:-%}
            command: ["serve", "--port", "80"]
            environment:
              A: "%"
              B: $HOME
            ports:
              - "1%:80"
            volumes: ["data:/data", "./conf%:/etc/conf:ro"]
            healthcheck:
              test: [CMD, "true"]
              interval: 5s
            deploy: {resources: {limits: {memory: 64m}}}
            depends_on: [base]

        """;

    public static Benchmark Benchmark { get; } = new("compose", "reading a large file, and hostile ones", RunAsync);

    private static Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var large = CreateLargeBundle();
        var warm = Enumerable.Range(0, 30).Select(_ => Measure(large, run.Time).Milliseconds).ToList()[10..];
        var texts = ComposeBombs.Texts.Select(b => Measure(ComposeBombs.CreateText(b.Name), run.Time)).ToList();
        var files = ComposeBombs
            .NamedFiles.Select(b => Measure(ComposeBombs.CreateWithFile(b.Text, b.File), run.Time))
            .ToList();
        return Task.FromResult<IReadOnlyList<Figure>>([
            new Figure("400 services, warm", Samples.Median(warm), "ms", Target.AtMost(150)),
            new Figure("slowest hostile text", texts.Max(c => c.Milliseconds), "ms", Target.AtMost(500)),
            new Figure("most allocated for a hostile text", texts.Max(c => c.Mebibytes), "MiB", Target.AtMost(50)),
            new Figure("slowest hostile included file", files.Max(c => c.Milliseconds), "ms", Target.AtMost(1000)),
            new Figure(
                "most allocated for a hostile included file",
                files.Max(c => c.Mebibytes),
                "MiB",
                Target.AtMost(100)
            ),
        ]);
    }

    private static Bundle CreateLargeBundle()
    {
        var services = Enumerable
            .Range(0, 400)
            .Select(i =>
                Service.Replace("%", i.ToString("D3", CultureInfo.InvariantCulture), StringComparison.Ordinal)
            );
        var text = "volumes: {data: }\nservices:\n  base: {image: a}\n" + string.Concat(services);
        return new Bundle(
            [new BundleFile("compose.yaml", text)],
            [],
            new Dictionary<string, string> { ["HOME"] = "/root" },
            []
        )
        {
            ProjectDirectory = "/project",
        };
    }

    private static (double Milliseconds, double Mebibytes) Measure(Bundle bundle, TimeProvider time)
    {
        // Warm up the JIT compiler, which the native binary does not need.
        Read(bundle);
        var (start, allocated) = (time.GetTimestamp(), GC.GetAllocatedBytesForCurrentThread());
        Read(bundle);
        return (
            time.GetElapsedTime(start).TotalMilliseconds,
            (GC.GetAllocatedBytesForCurrentThread() - allocated) / 1_048_576.0
        );
    }

    private static void Read(Bundle bundle)
    {
        if (ComposeReader.Read("s", bundle) is ComposeReadResult.ValidationFailure failure)
            ComposeProblemFormatter.Write(failure.Problems, bundle);
    }
}
