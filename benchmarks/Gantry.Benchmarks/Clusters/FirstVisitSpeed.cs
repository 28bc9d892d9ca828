using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Measures the first visit of the web UI over a slow line, beside an earlier version.</summary>
internal static class FirstVisitSpeed
{
    private const int Visits = 5;
    private const int BytesPerSecond = 10_000_000 / 8;
    private const int RoundTripMilliseconds = 40;
    private const string Compose = "services: {one: {image: 'busybox:1.36', init: true, command: sleep 100000}}";

    private const string HasForm = "() => document.querySelector('input[type=password]')";
    private const string HasStacks = "() => document.querySelector('td.name, td a.name')";
    private const string HasHome = "() => document.querySelector('td a.name')";
    private const string HasOldOverview =
        "() => [...document.querySelectorAll('h2')].some(h => h.textContent === 'Latest')";

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(3);

    public static Benchmark Benchmark { get; } = new("first-visit", "the web UI at 10 Mbit/s and 40 ms", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var ours = await MeasureAsync(HasStacks, HasHome, run.Time, ct);
        var before = await GantryBinary.UseAsync(GantryBinary.GetBaseline(IngressSpeed.Baseline), () =>
            MeasureAsync(HasOldOverview, HasOldOverview, run.Time, ct)
        );
        var whole = before.Form + before.Stacks;
        return
        [
            new(
                $"until the login form ({ours.Form:0.00} s), over {IngressSpeed.Baseline} ({before.Form:0.0} s)",
                ours.Form / before.Form,
                "×",
                Target.AtMost(0.2)
            ),
            new(
                $"from the login until the stacks ({ours.Stacks:0.0} s), over the whole visit of {IngressSpeed.Baseline} ({whole:0.0} s)",
                ours.Stacks / whole,
                "×",
                Target.AtMost(0.7)
            ),
            new($"from the login until the whole home page ({ours.Page:0.0} s), over the same", ours.Page / whole, "×"),
        ];
    }

    /// <param name="isShown">A function in JavaScript that tells whether the stacks are shown.</param>
    /// <param name="isComplete">One that tells whether the page can be used.</param>
    /// <returns>The medians in seconds, without the time for typing.</returns>
    private static async Task<(double Form, double Stacks, double Page)> MeasureAsync(
        string isShown,
        string isComplete,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await cluster.Server.RunScriptAsync(
            $"echo '{PageBrowser.Password}' | gantry user create ana --role admin --password-stdin",
            ct
        );
        await cluster.Server.DeployAndWaitAsync("shop", Compose, ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, ct);
        var address = await browser.VisitAsync(cluster.Server, ct);

        List<(double Form, double Stacks, double Page)> visits = [];
        for (var visit = 0; visit < Visits; visit++)
        {
            var page = await browser.OpenWindowAsync();
            await ThrottleAsync(page);
            await Task.Delay(Settle, time, ct);
            var form = await TimeAsync(
                page,
                () => page.GotoAsync(address, new() { WaitUntil = WaitUntilState.Commit }),
                HasForm
            );
            await page.GetByLabel("User name").FillAsync("ana");
            await page.GetByLabel("Password").FillAsync(PageBrowser.Password);
            var stacks = await TimeAsync(page, () => page.Keyboard.PressAsync("Enter"), isShown);
            visits.Add((form, stacks, stacks + await TimeAsync(page, () => Task.CompletedTask, isComplete)));
            await page.Context.CloseAsync();
        }

        return (
            Samples.Median([.. visits.Select(visit => visit.Form)]),
            Samples.Median([.. visits.Select(visit => visit.Stacks)]),
            Samples.Median([.. visits.Select(visit => visit.Page)])
        );

        async Task<double> TimeAsync(IPage page, Func<Task> act, string condition)
        {
            var begin = time.GetTimestamp();
            await act();
            await page.WaitForFunctionAsync(condition);
            return time.GetElapsedTime(begin).TotalSeconds;
        }
    }

    private static async Task ThrottleAsync(IPage page)
    {
        var session = await page.Context.NewCDPSessionAsync(page);
        await session.SendAsync("Network.enable");
        await session.SendAsync(
            "Network.emulateNetworkConditions",
            new()
            {
                ["offline"] = false,
                ["latency"] = RoundTripMilliseconds,
                ["downloadThroughput"] = BytesPerSecond,
                ["uploadThroughput"] = BytesPerSecond,
            }
        );
    }
}
