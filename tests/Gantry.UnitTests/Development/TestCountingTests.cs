using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Gantry.UnitTests.Development;

/// <summary>
/// <c>./dev test</c>, <c>./dev test-system</c> and <c>.ci/run</c> with a stand-in for dotnet: what the last line says
/// and the exit code, for every way in which tests go wrong.
/// </summary>
public sealed class TestCountingTests : IDisposable
{
    // Takes the place of the SDK: for each test project there is a file with the exit code and, below it, the report
    // that the run leaves behind; without a report the run has crashed.
    private const string Dotnet = """
        #!/usr/bin/env bash
        case "$1" in
          tool) exit 0 ;;
          csharpier | build | publish) exit "$(cat "plan/$1" 2>/dev/null || echo 0)" ;;
        esac
        while [ $# -gt 0 ]; do
          case "$1" in
            *.dll) project="$(basename "$1" .dll)" ;;
            Gantry.SimulatedTests@1.xml) project=first-half ;;
            Gantry.SimulatedTests@2.xml) project=second-half ;;
            --results-directory) results="$2" ;;
            --report-xunit-xml-filename) report="$2" ;;
          esac
          shift
        done
        if [ "$(wc -l <"plan/$project")" -gt 1 ]; then tail -n +2 "plan/$project" >"$results/$report"; fi
        exit "$(head -n 1 "plan/$project")"
        """;

    // The real test commands, without what they would install and download.
    private const string Dev = """
        #!/usr/bin/env bash
        set -euo pipefail
        own_arch=amd64
        die() { exit 1; }
        install_for() { true; }
        fetch_tools() { [ ! -e plan/tools ]; echo "Only set -e stops a step before this line."; }
        publish_binary() { dotnet publish; }
        . "$REPOSITORY/build/steps.sh"
        . "$REPOSITORY/build/tests.sh"
        case "$1" in
          test) test_core ;;
          test-system) test_system "${@:2}" ;;
        esac
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-counting-");

    private string[] _lines = [];

    public TestCountingTests()
    {
        Directory.CreateDirectory(GetPath("plan"));
        Script("bin/dotnet", Dotnet);
        Script("bin/actionlint", "#!/usr/bin/env bash\n[ ! -e plan/actionlint ]\n");
        Script("bin/id", "#!/usr/bin/env bash\necho 0\n");
        Script("build/sandbox.sh", "#!/usr/bin/env bash\nexec \"${@:2}\"\n");
        Script("dev", Dev);
        Script(".ci/run", File.ReadAllText(Path.Combine(GetRepository(), ".ci/run")));
        Plan("Gantry.UnitTests", 0, passed: 5);
        Plan("first-half", 0, passed: 80);
        Plan("second-half", 0, passed: 20);
        Plan("Gantry.SimulatedTests", 0, passed: 1);
        Plan("Gantry.EngineTests", 0, passed: 3);
        Plan("Gantry.SystemTests", 0, passed: 2);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task All_tiers_are_added_up()
    {
        Assert.Equal(("110 passed, 0 failed, 0 skipped", 0), await RunAsync());
    }

    [Fact]
    public async Task A_failed_test_fails_the_run_but_later_tiers_still_run()
    {
        Plan("Gantry.UnitTests", 2, passed: 4, failed: 1);

        Assert.Equal(("109 passed, 1 failed, 0 skipped", 1), await RunAsync());
    }

    [Fact]
    public async Task Errors_outside_of_a_test_count_as_failed()
    {
        Plan("Gantry.EngineTests", 2, passed: 3, errors: 2);

        Assert.Equal(("110 passed, 2 failed, 0 skipped", 1), await RunAsync());
    }

    [Fact]
    public async Task Several_assemblies_in_one_report_are_added_up()
    {
        await File.WriteAllTextAsync(
            GetPath("plan/Gantry.UnitTests"),
            $"0\n{Assembly(3, 0, 0, 0)}{Assembly(4, 0, 0, 0)}",
            TestContext.Current.CancellationToken
        );

        Assert.Equal(("112 passed, 0 failed, 0 skipped", 0), await RunAsync());
    }

    [Fact]
    public async Task A_tier_that_runs_no_test_has_failed()
    {
        Plan("Gantry.EngineTests", 8, passed: 0);

        Assert.Equal(("107 passed, 1 failed, 0 skipped", 1), await RunAsync());
    }

    [Fact]
    public async Task A_tier_that_runs_no_test_fails_even_if_it_exits_with_0()
    {
        Plan("Gantry.EngineTests", 0, passed: 0);

        Assert.Equal(("107 passed, 1 failed, 0 skipped", 1), await RunAsync());
    }

    [Fact]
    public async Task A_tier_that_crashes_has_failed()
    {
        await File.WriteAllTextAsync(
            GetPath("plan/Gantry.SystemTests"),
            "134\n",
            TestContext.Current.CancellationToken
        );

        Assert.Equal(("108 passed, 1 failed, 0 skipped", 1), await RunAsync());
    }

    [Fact]
    public async Task A_stale_report_is_not_counted_for_a_tier_that_crashes()
    {
        await RunAsync();
        await File.WriteAllTextAsync(
            GetPath("plan/Gantry.SystemTests"),
            "134\n",
            TestContext.Current.CancellationToken
        );

        Assert.Equal(("108 passed, 1 failed, 0 skipped", 1), await RunAsync());
    }

    [Fact]
    public async Task An_exit_code_that_no_failed_test_explains_is_a_failure()
    {
        Plan("Gantry.SystemTests", 7, passed: 2);

        Assert.Equal(("110 passed, 1 failed, 0 skipped", 1), await RunAsync());
    }

    [Theory]
    [InlineData("./dev test", "csharpier", "110 passed, 1 failed, 0 skipped")]
    [InlineData("./dev test", "tools", "0 passed, 1 failed, 0 skipped")]
    [InlineData("./dev test", "build", "0 passed, 1 failed, 0 skipped")]
    [InlineData("./dev test-system", "actionlint", "21 passed, 1 failed, 0 skipped")]
    [InlineData("./dev test-system data ingress", "actionlint", "11 passed, 1 failed, 0 skipped")]
    [InlineData("./dev test-system old-engine", "actionlint", "14 passed, 1 failed, 0 skipped")]
    [InlineData("./dev test-system", "publish", "9 passed, 1 failed, 0 skipped")]
    [InlineData(".ci/run", "publish", "119 passed, 1 failed, 0 skipped")]
    [InlineData(".ci/run", "csharpier", "121 passed, 1 failed, 0 skipped")]
    [InlineData(".ci/run", "actionlint", "121 passed, 1 failed, 0 skipped")]
    public async Task A_failing_step_counts_as_one_failure(string command, string step, string last)
    {
        await File.WriteAllTextAsync(GetPath($"plan/{step}"), "1\n", TestContext.Current.CancellationToken);

        Assert.Equal((last, 1), await RunAsync(command: command));
    }

    [Fact]
    public async Task A_misspelled_area_is_refused_before_any_test_runs()
    {
        Assert.Equal(("", 1), await RunAsync(command: "./dev test-system data netwrok"));
    }

    [Fact]
    public async Task CI_adds_up_both_commands()
    {
        Assert.Equal(("121 passed, 0 failed, 0 skipped", 0), await RunAsync(command: ".ci/run"));
    }

    [Theory]
    [InlineData("./dev test", "", "105 passed, 0 failed, 0 skipped", 0)]
    [InlineData("./dev test", "true", "105 passed, 0 failed, 0 skipped", 1)]
    [InlineData(".ci/run", "", "105 passed, 1 failed, 0 skipped", 1)]
    public async Task Without_root_only_the_fast_tests_run_which_CI_does_not_accept(
        string command,
        string ci,
        string last,
        int exitCode
    )
    {
        Script("bin/id", "#!/usr/bin/env bash\necho 1000\n");

        Assert.Equal((last, exitCode), await RunAsync(ci, command));
        Assert.Single(_lines, line => line.Contains("Gantry.SystemTests", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_ten_slowest_classes_are_listed_before_the_last_line()
    {
        var tests = string.Concat(
            Enumerable
                .Range(1, 12)
                .Select(n => $"""<test id="1" name="T" result="Pass" time="{n}.5" time-rtf="0" type="C{n}" /> """)
        );
        await File.WriteAllTextAsync(
            GetPath("plan/Gantry.EngineTests"),
            $"0\n{Assembly(24, 0, 0, 0)}{tests}{tests}",
            TestContext.Current.CancellationToken
        );

        await RunAsync();

        Assert.Equal(
            Enumerable.Range(3, 10).Reverse().Select(n => $"{(2 * n) + 1} s  C{n}"),
            _lines[^11..^1].Select(l => l.Trim())
        );
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("true", 1)]
    public async Task A_skipped_test_is_accepted_locally_but_not_in_CI(string ci, int exitCode)
    {
        Plan("Gantry.EngineTests", 0, passed: 2, skipped: 1);

        Assert.Equal(("109 passed, 0 failed, 1 skipped", exitCode), await RunAsync(ci));
    }

    [Fact]
    public async Task Explicit_tests_that_were_not_run_count_as_skipped()
    {
        await File.WriteAllTextAsync(
            GetPath("plan/Gantry.EngineTests"),
            $"0\n{Assembly(3, 0, 0, 0, notRun: 2)}",
            TestContext.Current.CancellationToken
        );

        Assert.Equal(("110 passed, 0 failed, 2 skipped", 0), await RunAsync());
    }

    private static string Assembly(int passed, int failed, int errors, int skipped, int notRun = 0) =>
        $"""<assembly name="x" total="{passed + failed + skipped}" passed="{passed}" failed="{failed}" skipped="{skipped}" not-run="{notRun}" errors="{errors}">"""
        + "\n</assembly>\n";

    private static string GetRepository([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "../../.."));

    private string GetPath(string path) => Path.Combine(_folder.FullName, path);

    private void Plan(string project, int exitCode, int passed, int failed = 0, int errors = 0, int skipped = 0) =>
        File.WriteAllText(
            GetPath($"plan/{project}"),
            $"{exitCode}\n<assemblies>\n{Assembly(passed, failed, errors, skipped)}</assemblies>\n"
        );

    private void Script(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(GetPath(path))!);
        File.WriteAllText(GetPath(path), text);
        File.SetUnixFileMode(GetPath(path), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private async Task<(string LastLine, int ExitCode)> RunAsync(string ci = "", string command = "./dev test")
    {
        var start = new ProcessStartInfo("bash", ["-c", command])
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{GetPath("bin")}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["CI"] = ci;
        start.Environment["REPOSITORY"] = GetRepository();
        using var run = Process.Start(start) ?? throw new InvalidOperationException("bash does not start.");
        var error = run.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var output = await run.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await run.WaitForExitAsync(TestContext.Current.CancellationToken);
        TestContext.Current.TestOutputHelper?.WriteLine(output + await error);
        _lines = output.TrimEnd('\n').Split('\n');
        return (_lines[^1], run.ExitCode);
    }
}
