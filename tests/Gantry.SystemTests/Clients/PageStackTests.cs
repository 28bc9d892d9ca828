using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>The jobs of one application, done in a real browser from its own page.</summary>
public sealed class PageStackTests
{
    private const string Shop = """
        services:
          db:
            image: busybox:1.36
            command: [sh, -c, "test -e /data/order || echo first > /data/order; exec httpd -f -p 8080"]
            stop_signal: SIGKILL
            volumes: [data:/data]
            x-gantry: {backup: {schedule: "off"}, ingress: {host: shop.example.com, port: 8080}}
        volumes: {data: {}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_home_page_leads_to_a_stack_whose_data_is_saved_and_restored_and_which_gets_a_token()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await cluster.Server.DeployAndWaitAsync("shop", Shop, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        await browser.CollectCommandsAsync();
        await browser.VisitAsync(cluster.Server, Ct);
        Assert.DoesNotContain(
            "_framework",
            await page.EvaluateAsync<string>("performance.getEntriesByType('resource').map(file => file.name).join()"),
            StringComparison.Ordinal
        );
        await browser.CreateUserAsync();

        await browser.RowAsync("shop", "running", "http://shop.example.com", "revision 1", "1 volume has none");
        Assert.Equal(0, await page.GetByText("All is well").CountAsync());
        Assert.Empty(await browser.InspectAsync("calm-home"));
        await page.GetByText("1 volume has none").ClickAsync();
        await ClickAsync("Back up now");
        await page.GetByRole(AriaRole.Button, new() { NameRegex = new("^Restore ") }).ClickAsync();
        await cluster.Server.RunScriptAsync("gantry exec shop_db sh -c 'echo second > /data/order'", Ct);
        Assert.Empty(await browser.InspectAsync("calm-data"));
        await ClickAsync("Review");
        await ClickAsync("Restore");
        await Eventually.HoldsAsync(
            async ct => (await cluster.RunGantryAsync(ct, "exec", "shop_db", "cat", "/data/order")).Output == "first\n",
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the first order is back"),
            Ct
        );

        await OpenTabAsync("settings");
        await ClickAsync("Create a token");
        await page.GetByText("it is shown only once").WaitForAsync();
        Assert.Contains(
            "deployer:shop",
            await cluster.Server.RunScriptAsync("gantry token ls", Ct),
            StringComparison.Ordinal
        );

        await OpenTabAsync("overview");
        await page.GetByRole(AriaRole.Img, new() { Name = "Memory over the last hour" }).WaitForAsync();
        Assert.Empty(await browser.InspectAsync("calm-stack"));
        await page.GetByRole(AriaRole.Link, new() { Name = "Shell in db" }).ClickAsync();
        await page.GetByText("Connected").WaitForAsync();
        await page.GoBackAsync();
        await ClickAsync("Restart db");
        await OpenTabAsync("releases");
        await page.GetByRole(AriaRole.Link, new() { Name = "Restart shop_db" }).WaitForAsync();
        Assert.Empty(await browser.InspectAsync("calm-releases"));

        Assert.Empty(browser.Errors);
        Assert.Empty(browser.CommandProblems);

        Task ClickAsync(string button) =>
            page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

        Task OpenTabAsync(string name) => page.Locator("main .tabs").GetByText(name).ClickAsync();
    }
}
