using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// The web UI with more tasks than a page should render: each can still be found.
/// </summary>
public sealed class PageScaleTests
{
    private const string Nowhere =
        "{image: 'busybox:1.36', deploy: {placement: {constraints: [node.labels.nowhere == yes]}}}";

    private const string Compose = """
        services:
          waiting: {image: 'busybox:1.36', deploy: {replicas: 300, placement: {constraints: [node.labels.nowhere == yes]}}}
          running: {image: 'busybox:1.36', command: sleep 100000, network_mode: none, stop_signal: SIGKILL, deploy: {replicas: 61}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Hundreds_of_tasks_are_scrolled_sorted_filtered_searched_and_summed_up()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();
        var deployment = (await cluster.Server.Api.DeployAsync("many", Compose, Ct)).DeploymentId;
        await cluster.Server.Api.DeployAsync(
            "wide",
            $"services:\n{string.Concat(Enumerable.Range(1, 25).Select(i => $"  s{i}: {Nowhere}\n"))}",
            Ct
        );

        // Wait until the page has received all tasks.
        await browser.OpenAsync($"deployments/{deployment}");
        await page.GetByText("61 of 61 ready").WaitForAsync();
        await page.GetByText("And 311 more.").WaitForAsync();
        Assert.Equal(50, await page.Locator(".task-line").CountAsync());

        // The window scrolls, and only the rows in it are rendered.
        await browser.OpenAsync("services/many_waiting");
        var rows = page.Locator("tbody a");
        await page.GetByRole(AriaRole.Status).GetByText("300", new() { Exact = true }).WaitForAsync();
        await rows.First.HoverAsync();
        await page.Mouse.WheelAsync(0, 100_000);
        await rows.GetByText("many_waiting.300").WaitForAsync();
        Assert.InRange(await rows.CountAsync(), 1, 60);

        await page.GetByRole(AriaRole.Button, new() { Name = "Task", Exact = true }).DblClickAsync();
        await page.GetByLabel("Filter").HoverAsync();
        await rows.First.GetByText("many_waiting.300").WaitForAsync();
        await page.GetByLabel("Filter").PressSequentiallyAsync("waiting.29");
        await page.GetByRole(AriaRole.Status).GetByText("11 of 300").WaitForAsync();
        await rows.First.GetByText("many_waiting.299").WaitForAsync();
        await page.WaitForURLAsync("**?q=waiting.29");

        // Enter works before the search results are rendered.
        await page.Keyboard.PressAsync("Control+k");
        await page.Locator("[role=combobox]:focus").WaitForAsync();
        await page.Keyboard.TypeAsync("waiting.288\n");
        await page.Locator("h1").GetByText("288").WaitForAsync();

        // A column grows with its blocks.
        await browser.OpenAsync("map");
        var rest = page.Locator(".map-task").Filter(new() { HasText = "2 more tasks" });
        await rest.WaitForAsync();
        Assert.True(
            (await rest.BoundingBoxAsync())!.Y < (await page.Locator(".map-node footer").BoundingBoxAsync())!.Y
        );
        await page.Locator(".map-task").First.FocusAsync();
        await rest.And(page.Locator("[data-same]")).WaitForAsync();

        await browser.OpenAsync("");
        await page.GetByText("Show 6 more").WaitForAsync();
        await browser.OpenAsync("logs");
        await page.GetByLabel("Service", new() { Exact = true }).SelectOptionAsync("wide_s7");
        await page.WaitForURLAsync("**/logs?service=wide_s7");

        // The events of a quiet stack are no longer among the cluster's newest.
        for (var i = 0; i < 200; i++)
            await cluster.Server.Api.DeployAsync(
                "busy",
                $"services: {{one: {{image: 'busybox:1.36', environment: {{N: {i}}}, deploy: {{replicas: 0}}}}}}",
                Ct
            );
        await page.ReloadAsync();
        await page.Locator("select").WaitForAsync();
        await browser.OpenAsync("stacks/wide?tab=events");
        await page.GetByText("deployed revision 1 of stack wide").WaitForAsync();

        // A finished deployment has recorded only its first tasks.
        const string Huge =
            "services: {one: {image: 'busybox:1.36', deploy: {replicas: 600, placement: {constraints: [node.labels.nowhere == yes]}}}}";
        var superseded = (await cluster.Server.Api.DeployAsync("huge", Huge, Ct)).DeploymentId;
        await browser.OpenAsync($"deployments/{superseded}");
        await page.GetByText("And 550 more.").WaitForAsync();
        await cluster.Server.Api.DeployAsync("huge", Huge.Replace("600", "601", StringComparison.Ordinal), Ct);
        await page.GetByText("And at least 450 more.").WaitForAsync();
        Assert.True(browser.Errors.Count == 0, string.Join("\n", browser.Errors));
    }
}
