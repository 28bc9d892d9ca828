using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Releases, the editor and rollbacks in the web UI.</summary>
public sealed class PageReleaseTests : PageTest
{
    [Fact]
    public async Task A_canary_is_promoted_paused_and_aborted()
    {
        await DeployShopAsync();

        // A canary on one task: it waits to be promoted, and then for ten minutes.
        var deployment = (
            await Server.Api.DeployAsync("shop", Shop.Replace("v1", "v2", StringComparison.Ordinal), Ct)
        ).DeploymentId;
        await Browser.OpenAsync($"deployments/{deployment}");
        await Button("Promote the release of shop").WaitForAsync();
        Assert.Equal(0, await Button("Resume the release of shop").CountAsync());

        // The phases of a task are shown only until its deployment ends, and this one waits.
        await Page.Locator(".task-line")
            .Filter(new() { HasText = "ready after" })
            .Locator(".step-done")
            .GetByText("healthy")
            .First.WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("rollout"));
        await Button("Promote the release of shop").ClickAsync();
        await Page.Locator("main").GetByText("canary at 100 %, continues after 600 s").WaitForAsync();
        await Button("Promote the release of shop").WaitForAsync();
        await Button("Pause the release of shop").ClickAsync();
        await Button("Resume the release of shop").ClickAsync();
        await Button("Pause the release of shop").WaitForAsync();
        await Button("Abort and roll back").ClickAsync();
        await ConfirmAsync();
        await State("failed").WaitForAsync();
        await Page.GetByText("ana aborted the update").First.WaitForAsync();
        await Page.GetByText("Tasks when it finished").WaitForAsync();
        Assert.Contains($"gantry deployment abort {deployment}", Browser.Commands.Keys);
    }

    [Fact]
    public async Task The_file_is_edited_and_earlier_revisions_are_deployed_again()
    {
        await DeployShopAsync();
        var deployment = (
            await Server.Api.DeployAsync("shop", Shop.Replace("v1", "v2", StringComparison.Ordinal), Ct)
        ).DeploymentId;
        await Browser.OpenAsync("stacks/shop?tab=history");
        await Revision(2).GetByRole(AriaRole.Button, new() { Name = "What changed" }).ClickAsync();
        await Page.GetByText("service db: environment: ~VERSION").WaitForAsync();
        await Revision(1).GetByText("Roll back to this").ClickAsync();
        await ConfirmAsync();
        await Revision(3).GetByText("current").WaitForAsync();

        await Browser.OpenAsync("deploy/shop");
        var file = Page.GetByLabel("Compose file");
        await Page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        await file.FillAsync(Shop.Replace("v1", "v3", StringComparison.Ordinal));
        await Browser.DeployButton(1).WaitForAsync();
        await Button("Reset to what is deployed").ClickAsync();
        await Page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        Assert.Equal(Shop, await file.InputValueAsync());
        var saved = await Page.RunAndWaitForDownloadAsync(() => Button("Save as file").ClickAsync());
        Assert.Equal(Shop, await File.ReadAllTextAsync(await saved.PathAsync(), Ct));
        await file.FillAsync(Shop.Replace("0 3 * * *", "0 4 * * *", StringComparison.Ordinal));
        await Browser.DeployButton(1).ClickAsync();
        await Button("Roll back shop").ClickAsync();
        await ConfirmAsync();
        await Browser.OpenAsync("stacks/shop?tab=history");
        await Revision(5).GetByText("current").WaitForAsync();
        await Revision(3).GetByText("Roll back and run its jobs").ClickAsync();
        await Page.RunAndWaitForRequestAsync(
            () => ConfirmAsync(),
            request => request.Url.EndsWith("runJobs=true", StringComparison.Ordinal)
        );
        await Revision(6).GetByText("current").WaitForAsync();

        ILocator Revision(int number) =>
            Page.Locator(".history li").Filter(new() { Has = Heading($"Revision {number}") });
    }

    [Fact]
    public async Task Each_template_has_a_plan()
    {
        await Browser.OpenAsync("deploy");
        await Page.GetByLabel("Name of the stack").FillAsync("new");
        foreach (
            var (template, service) in new[]
            {
                ("Web server", "web"),
                ("App with database", "db"),
                ("Job by schedule", "cleanup"),
                ("Website with HTTPS", "site"),
            }
        )
        {
            await Button(template).ClickAsync();
            await Page.Locator(".plan-create").GetByText($"{service} is created").WaitForAsync();
        }
    }

    [Fact]
    public async Task A_crash_loop_is_rolled_back_from_the_home_page()
    {
        const string Working =
            "services: {app: {image: 'busybox:1.36', init: true, command: sleep 100000, deploy: {update_config: {monitor: 1s, order: stop-first, failure_action: continue}}}}";
        await Server.DeployAndWaitAsync("crashing", Working, Ct);
        await Server.Api.DeployAsync("crashing", Working.Replace("100000", "no-number", StringComparison.Ordinal), Ct);

        await Browser.OpenAsync("");
        var reason = Page.Locator(".problems li").Filter(new() { HasText = "service crashing_app" });
        await reason.GetByText("code 1").WaitForAsync();
        Assert.Equal(["service crashing_app", "Logs"], await reason.GetByRole(AriaRole.Link).AllTextContentsAsync());
        await Browser.OpenAsync("services/crashing_app");
        await Page.Locator("td[data-label=Restarts]")
            .Filter(new() { HasTextRegex = new("^[1-9]") })
            .First.WaitForAsync();
        await Browser.OpenAsync("");
        await Button("Roll crashing back").ClickAsync();
        await ConfirmAsync();

        await Server.WaitUntilAsync(
            token => Server.IsInServiceAsync("crashing", token),
            Eventually.WaitTimeout,
            "the version before runs",
            Ct
        );
    }
}
