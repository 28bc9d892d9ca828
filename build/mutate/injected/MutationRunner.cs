using System.Diagnostics;
using System.Reflection;
using Xunit.Runner.InProc.SystemConsole;
using Xunit.v3;

[assembly: MutationRunner]

/// <summary>
/// The entry point of a test project in the copy of build/mutate.sh. All clauses are tried in one process, because starting one
/// takes longer than most tests.
/// </summary>
internal sealed class MutationRunner : BeforeAfterTestAttribute
{
    /// <summary>A clause counts as survived after the most promising tests that take this long together.</summary>
    private const double MaxSecondsPerClause = 6;

    // xunit changes the working directory.
    private static readonly string Root = Path.GetFullPath("../../../..", AppContext.BaseDirectory);
    private static readonly string CoverageFile = $"{Root}/{Assembly.GetEntryAssembly()!.GetName().Name}.tsv";
    private static readonly string ResultFile = $"{Root}/results.tsv";
    private static readonly Stopwatch Clock = Stopwatch.StartNew();

    /// <summary><c>cover OPTION...</c> records which test reaches which clause. <c>try</c> takes each of them out.</summary>
    public static async Task Main(string[] args)
    {
        if (args[0] == "cover")
            await new ConsoleRunner(["-parallelMode", "none", .. args[1..]]).EntryPoint(Console.In, Console.Out);
        else
            await TryAllAsync();
    }

    public override void After(MethodInfo method, IXunitTest test)
    {
        if (Mutant.Active == 0 && TestContext.Current.TestState?.Result == TestResult.Passed)
            File.AppendAllLines(
                CoverageFile,
                [
                    $"{method.ReflectedType}.{method.Name}\t{Clock.Elapsed.TotalSeconds}\t{string.Join(' ', Mutant.Reached.Keys)}",
                ]
            );
        Mutant.Reached.Clear();
        Clock.Restart();
    }

    private static async Task TryAllAsync()
    {
        var tests = ReadRows(CoverageFile).GroupBy(row => row[0], CoveringTest.FromRows).ToList();
        var files = ReadRows($"{Root}/clauses.tsv").ToDictionary(row => int.Parse(row[0]), row => row[1].Split(':')[0]);

        // A process that a clause has crashed or hung is started again, and goes on with the next.
        var done = ReadRows(ResultFile)
            .Where(row => row[1] == "killed" || row[2] == CoverageFile)
            .Select(row => int.Parse(row[0]));
        foreach (var number in files.Keys.Except(done))
        {
            // A test that reaches many clauses of the file is probably about that rule.
            var candidates = tests
                .Where(test => test.Clauses.Contains(number))
                .OrderByDescending(test =>
                    test.Clauses.Count(other => files[other] == files[number]) / Math.Sqrt(test.Seconds + 0.5)
                )
                .ToList();
            if (candidates.Count > 0)
                await TryAsync(number, candidates);
        }
    }

    private static async Task TryAsync(int number, List<CoveringTest> candidates)
    {
        Mutant.Active = number;
        Record("started", "");
        var seconds = 0.0;
        var count = 0;
        foreach (var test in candidates.TakeWhile(_ => seconds < MaxSecondsPerClause))
        {
            var run = new ConsoleRunner(["-method", test.Name]).EntryPoint(TextReader.Null, TextWriter.Null);
            var hasEnded = await Task.WhenAny(run, Task.Delay(TimeSpan.FromSeconds(30 + (3 * test.Seconds)))) == run;
            if (!hasEnded || await run != 0)
            {
                Record("killed", test.Name);
                if (!hasEnded)
                    Process.GetCurrentProcess().Kill();
                return;
            }

            seconds += test.Seconds + 0.2;
            count++;
        }

        Record("survived", $"{count} of {candidates.Count} tests");

        void Record(string result, string detail) =>
            File.AppendAllLines(ResultFile, [$"{number}\t{result}\t{CoverageFile}\t{detail}"]);
    }

    private static List<string[]> ReadRows(string path) =>
        File.Exists(path) ? [.. File.ReadLines(path).Select(line => line.Split('\t'))] : [];

    private sealed record CoveringTest(string Name, double Seconds, HashSet<int> Clauses)
    {
        public static CoveringTest FromRows(string name, IEnumerable<string[]> rows) =>
            new(
                name,
                rows.Sum(row => double.Parse(row[1])),
                [.. rows.SelectMany(row => row[2].Split(' ', StringSplitOptions.RemoveEmptyEntries)).Select(int.Parse)]
            );
    }
}
