using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>What the web UI does with a service that runs.</summary>
public sealed class PageServiceTests : PageTest
{
    [Fact]
    public async Task A_job_is_run_cancelled_and_suspended()
    {
        await DeployShopAsync();
        await Browser.OpenAsync("jobs?job=shop_report");
        await Button("Run now: shop_report").ClickAsync();
        await Button("Cancel run 1 of shop_report").ClickAsync();
        await ConfirmAsync();
        await Page.GetByText("Cancelled by ana").First.WaitForAsync();
        await Button("Suspend shop_report").ClickAsync();
        await Cell("suspended").WaitForAsync();
        await Button("Resume shop_report").ClickAsync();
        await GoneAsync(Cell("suspended"));
    }

    [Fact]
    public async Task Logs_are_searched_paused_and_downloaded()
    {
        await DeployShopAsync();
        await Browser.OpenAsync("logs?service=shop_web");
        var lines = Page.Locator(".log-line");
        await lines.GetByText("GET /products").First.WaitForAsync();
        await Page.GetByLabel("Search in these lines").FillAsync("slow");
        await GoneAsync(lines.GetByText("GET /products").First);
        await Button("Pause").ClickAsync();
        var (paused, written) = (await Page.GetByText("Paused at").InnerTextAsync(), await WrittenAsync(Ct));
        await Server.WaitUntilAsync(
            async token => await WrittenAsync(token) > written + 3,
            Eventually.WaitTimeout,
            "more lines are written",
            Ct
        );
        Assert.Equal(paused, await Page.GetByText("Paused at").InnerTextAsync());
        var download = await Page.RunAndWaitForDownloadAsync(() => Button("Download").ClickAsync());
        Assert.Equal("shop_web.log", download.SuggestedFilename);
        Assert.All(await File.ReadAllLinesAsync(await download.PathAsync(), Ct), line =>
            Assert.EndsWith("WARN slow query", line, StringComparison.Ordinal)
        );

        // Selecting another service shows its logs, even if the view was paused.
        await Page.GetByLabel("Search in these lines").FillAsync("");
        await Page.GetByRole(AriaRole.Link, new() { Name = "shop_db" }).ClickAsync();
        await lines.GetByText("ready for orders").WaitForAsync();
        await Page.Locator(".log-error").GetByText("no backup").WaitForAsync();
        await Page.Locator(".log-debug").GetByText("cache is cold").WaitForAsync();

        async Task<int> WrittenAsync(CancellationToken ct) =>
            (await Server.Api.GetTextAsync(ServiceApi.ReadLogs.Bind("shop_web"), ct)).Count(c => c == '\n');
    }

    [Fact]
    public async Task Tasks_are_replaced_by_a_restart_an_update_and_a_stop()
    {
        await DeployShopAsync();
        // The page of a task shows how it ended, even after the task was replaced.
        await Browser.OpenAsync("services/shop_web");
        var task = await Page.GetByRole(AriaRole.Link, new() { Name = "shop_web.1" }).GetAttributeAsync("href");
        await Button("Restart shop_web").ClickAsync();
        await Browser.OpenAsync(task ?? "");
        await State("shutdown").WaitForAsync();

        await Browser.OpenAsync("services/shop_web?tab=settings");
        await Page.GetByLabel("New image").FillAsync("127.0.0.1:1/nobody-listens:1");
        await Button("Update image").ClickAsync();
        await ConfirmAsync();
        await Heading("Changed since the deploy").WaitForAsync();
        await Browser.OpenAsync("services/shop_web");
        await Heading("Why shop_web is").WaitForAsync();
        await Page.GetByText("could not pull image").First.WaitForAsync();
        await Button("Roll back shop_web").ClickAsync();
        await ConfirmAsync();
        await State("running").WaitForAsync();

        await Browser.OpenAsync("services/shop_db");
        await Page.GetByRole(AriaRole.Link, new() { Name = "shop_db.1" }).First.ClickAsync();
        await Heading("Why shop_db.1 is running").WaitForAsync();
        await Button("Stop shop_db.1").ClickAsync();
        await ConfirmAsync();
        await State("shutdown").WaitForAsync();
    }
}
