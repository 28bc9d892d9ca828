using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Measures the response times of the web UI in a real browser.</summary>
internal static class PageSpeed
{
    /// <summary>More changes would trigger a growing restart delay.</summary>
    private const int Changes = 3;
    private const string Stack = "bench-page";

    private const string Compose = "services: {one: {image: 'busybox:1.36', init: true, command: sleep 100000}}";
    private const int Tasks = 5_000;
    private const int Scrolls = 20;
    private const int ScrolledPixels = 3_000;

    /// <summary>Browsers report what keeps a page busy for more than 50 ms.</summary>
    private const string NoteLongest =
        "() => { window.longest = 0; new PerformanceObserver(list => list.getEntries().forEach(e => window.longest = Math.max(window.longest, e.duration))).observe({ entryTypes: ['longtask'] }); }";

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(10);

    public static Benchmark Benchmark { get; } = new("page", "the web UI: changes and long lists", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, ct);
        await browser.VisitAsync(cluster.Server, ct);
        await browser.CreateUserAsync();
        await cluster.Server.Api.DeployAsync(Stack, Compose, ct);
        List<double> changes = [];

        // The machine must be quiet: a new engine and a new server are busy at first.
        await browser.Page.GetByText("1 stack, 1 task").WaitForAsync();
        await Task.Delay(Calm, run.Time, ct);

        await browser.OpenAsync($"services/{Stack}_one");
        var running = browser.Page.GetByText("1 / 1");
        for (var change = 0; change < Changes; change++)
        {
            await running.WaitForAsync();
            var container = cluster.Running().Single(c => c.Slot.StartsWith($"{Stack}_one", StringComparison.Ordinal));
            await cluster.ServerMachine.Engine.RunDockerAsync(ct, "kill", container.Name);
            var begin = run.Time.GetTimestamp();
            await running.WaitForAsync(new() { State = WaitForSelectorState.Detached });
            changes.Add(run.Time.GetElapsedTime(begin).TotalMilliseconds);
        }

        var longest = await LongestFrameAsync(cluster, browser, run.Time, ct);
        return
        [
            new Figure(
                "from the end of a container until the page shows it",
                Samples.Median(changes),
                "ms",
                Target.AtMost(500)
            ),
            new Figure(
                "5,000 tasks: longest frame while scrolling, sorting and filtering",
                longest,
                "ms",
                Target.AtMost(100)
            ),
        ];
    }

    /// <returns>The longest time that the page was continuously busy, in milliseconds.</returns>
    private static async Task<double> LongestFrameAsync(
        LabCluster cluster,
        PageBrowser browser,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await cluster.Server.Api.DeployAsync(
            "many",
            $"services: {{one: {{image: 'busybox:1.36', deploy: {{replicas: {Tasks}, placement: {{constraints: [node.labels.nowhere == yes]}}}}}}}}",
            ct
        );
        var page = browser.Page;
        await browser.OpenAsync("services/many_one");
        await page.GetByRole(AriaRole.Status).Filter(new() { HasText = $"{Tasks}" }).WaitForAsync();
        await Task.Delay(Settle, time, ct);
        var firstRow = page.GetByRole(AriaRole.Link, new() { Name = "many_one.1", Exact = true });
        await firstRow.HoverAsync();
        await page.EvaluateAsync(NoteLongest);
        for (var i = 0; i < Scrolls; i++)
            await page.Mouse.WheelAsync(0, ScrolledPixels);
        await firstRow.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        foreach (var column in (string[])["State", "Task", "Since"])
            await page.GetByRole(AriaRole.Button, new() { Name = column, Exact = true }).ClickAsync();
        await page.GetByLabel("Filter").PressSequentiallyAsync("one.77");
        await Task.Delay(Settle, time, ct);
        return await page.EvaluateAsync<double>("window.longest");
    }
}
