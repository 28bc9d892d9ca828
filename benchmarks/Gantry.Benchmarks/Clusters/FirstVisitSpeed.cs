using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Measures visits of the web UI over a slow line, beside an earlier version.</summary>
internal static class FirstVisitSpeed
{
    private const int Visits = 5;
    private const int BytesPerSecond = 10_000_000 / 8;
    private const int RoundTripMilliseconds = 40;
    private const string Compose = "services: {one: {image: 'busybox:1.36', init: true, command: sleep 100000}}";

    /// <summary>Without containers and networks, of which a machine cannot have that many.</summary>
    private const string IdleStack =
        "services: {web: {image: 'busybox:1.36', network_mode: none,  deploy: {replicas: 0}}, db: {image: 'busybox:1.36', network_mode: none, deploy: {replicas: 0}}}";

    private const string Baseline = "9fa06a8b0";
    private const int FewStacks = 50;
    private const int ManyStacks = 500;
    private const string HasHome = "() => document.querySelector('td a.name')";

    /// <summary>Clicks on the first stack as soon as it is a link, and holds when its page has its buttons.</summary>
    private const string OpensStack = """
        () => {
            if (location.pathname === '/') document.querySelector('td a.name')?.click();
            return [...document.querySelectorAll('main button')].some(button => button.textContent.trim() === 'Get newest images');
        }
        """;

    private const string CountBytes =
        "performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0)";

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Typing = TimeSpan.FromSeconds(5);

    public static Benchmark Benchmark { get; } = new("first-visit", "the web UI at 10 Mbit/s and 40 ms", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var ours = await MeasureAsync(run.Time, ct);
        var before = await GantryBinary.UseAsync(GantryBinary.GetBaseline(Baseline), () => MeasureAsync(run.Time, ct));
        var (few, many) = await MeasureHomeAsync(run.Time, ct);
        return
        [
            new(
                $"from the login until a stack's button responds ({ours.First:0.00} s), over {Baseline} ({before.First:0.0} s)",
                ours.First / before.First,
                "×",
                Target.AtMost(0.25)
            ),
            new(
                $"bytes of a first visit ({ours.Bytes / 1e6:0.00} MB), over {Baseline} ({before.Bytes / 1e6:0.00} MB)",
                ours.Bytes / before.Bytes,
                "×",
                Target.AtMost(0.7)
            ),
            new(
                $"a later visit ({ours.Later:0.00} s), over {Baseline} ({before.Later:0.00} s)",
                ours.Later / before.Later,
                "×",
                Target.AtMost(0.6)
            ),
            new(
                $"home with {ManyStacks} stacks ({many:0.00} s), over home with {FewStacks} ({few:0.00} s)",
                many / few,
                "×",
                Target.AtMost(2)
            ),
        ];
    }

    /// <returns>The medians: seconds without the time for typing, and bytes.</returns>
    private static async Task<(double First, double Later, double Bytes)> MeasureAsync(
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
        List<double> first = [],
            later = [],
            bytes = [];
        for (var visit = 0; visit < Visits; visit++)
        {
            var page = await browser.OpenWindowAsync();
            await ThrottleAsync(page);
            await Task.Delay(Settle, time, ct);
            await page.GotoAsync(address);
            var typing = Task.Delay(Typing, time, ct);
            await page.GetByLabel("User name").FillAsync("ana");
            await page.GetByLabel("Password").FillAsync(PageBrowser.Password);
            await typing;
            first.Add(await TimeAsync(page, () => page.Keyboard.PressAsync("Enter"), OpensStack, time));
            bytes.Add(await page.EvaluateAsync<double>(CountBytes));
            await Task.Delay(Settle, time, ct);
            later.Add(await TimeAsync(page, () => OpenAsync(page, address), OpensStack, time));
            await page.Context.CloseAsync();
        }

        return (Samples.Median(first), Samples.Median(later), Samples.Median(bytes));
    }

    /// <returns>The medians of a later visit, in seconds.</returns>
    private static async Task<(double Few, double Many)> MeasureHomeAsync(TimeProvider time, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, ct);
        await browser.VisitAsync(cluster.Server, ct);
        await browser.CreateUserAsync();
        await ThrottleAsync(browser.Page);
        return (await GrowAndVisitAsync(0, FewStacks), await GrowAndVisitAsync(FewStacks, ManyStacks));

        async Task<double> GrowAndVisitAsync(int from, int to)
        {
            for (var index = from; index < to; index++)
                await cluster.Server.Api.DeployAsync($"stack{index}", IdleStack, ct);
            List<double> seconds = [];
            for (var visit = 0; visit < Visits; visit++)
            {
                await Task.Delay(Settle, time, ct);
                seconds.Add(
                    await TimeAsync(browser.Page, () => OpenAsync(browser.Page, browser.Page.Url), HasHome, time)
                );
            }

            return Samples.Median(seconds);
        }
    }

    private static Task<IResponse?> OpenAsync(IPage page, string address) =>
        page.GotoAsync(address, new() { WaitUntil = WaitUntilState.Commit });

    private static async Task<double> TimeAsync(IPage page, Func<Task> act, string condition, TimeProvider time)
    {
        var begin = time.GetTimestamp();
        await act();
        await page.WaitForFunctionAsync(condition);
        return time.GetElapsedTime(begin).TotalSeconds;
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
