using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Stored variables and <c>down</c> in a real browser.</summary>
public sealed class PageVariableTests
{
    private const string Shop =
        "services: {web: {image: 'busybox:1.36', command: sleep 1d, stop_signal: SIGKILL, environment: {LEVEL: '${LEVEL:-info}'}}}";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_variable_is_set_and_masked_and_stays_when_the_stack_is_taken_down()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await cluster.Server.DeployAndWaitAsync("shop", Shop, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();

        await browser.OpenAsync("stacks/shop?tab=variables");
        await page.GetByLabel("Name of the variable").FillAsync("LEVEL");
        await page.GetByLabel("Value of the variable").FillAsync("debug");
        await ConfirmAsync("Set");
        await page.GetByText("••••••").WaitForAsync();
        await page.GetByLabel("Show LEVEL").ClickAsync();
        await page.GetByText("debug").WaitForAsync();
        Assert.Empty(await browser.InspectAsync("variables"));
        await browser.OpenAsync("stacks/shop?tab=settings");
        await ConfirmAsync("Take down");
        await page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).WaitForAsync();

        Assert.Equal(
            "LEVEL=debug\n",
            (await cluster.RunGantryAsync(Ct, "env", "ls", "-p", "shop")).ExpectSuccess().Output
        );
        Assert.Empty(browser.Errors);

        async Task ConfirmAsync(string button)
        {
            await page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
            await page.GetByRole(AriaRole.Dialog)
                .GetByRole(AriaRole.Button, new() { Name = button, Exact = true })
                .ClickAsync();
        }
    }
}
