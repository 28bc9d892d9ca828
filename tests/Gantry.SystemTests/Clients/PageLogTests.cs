using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Reads the log of a removed container in a browser.</summary>
public sealed class PageLogTests
{
    private const string Compose = """
        services:
          db: {image: busybox:1.36, init: true, command: sleep 1d}
          web:
            image: busybox:1.36
            restart: "no"
            command: [sh, -c, "echo 'Early (warning)'; seq 1000; echo Traceback; exit 1"]
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_event_of_a_crash_leads_to_its_lines_and_a_search_finds_older_ones()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();
        await cluster.Server.Api.DeployAsync("shop", Compose, Ct);
        await browser.OpenAsync("events");
        var link = page.Locator("tr", new() { HasText = "task.failed" }).GetByText("Show output").First;
        await link.WaitForAsync();
        (await cluster.RunGantryAsync(Ct, "service", "rm", "shop_web", "--yes")).ExpectSuccess();

        await link.ClickAsync();
        await Assertions
            .Expect(page.Locator(".log-line").GetByText("Traceback"))
            .ToBeInViewportAsync(new() { Timeout = 60_000 });

        await page.GetByLabel("Search in these lines").FillAsync("early (w");
        await page.GetByText("No matching lines.").WaitForAsync();
        await page.GetByLabel("Search in these lines").PressAsync("Enter");
        await page.Locator(".log-match").GetByText("Early (warning)").WaitForAsync();
        await browser.SaveScreenshotAsync("log-search");
        Assert.Equal(
            ["Early (warning)", "1", "2", "3", "4", "5"],
            await page.Locator(".log-text").AllInnerTextsAsync()
        );
        Assert.Empty(browser.Errors);
    }
}
