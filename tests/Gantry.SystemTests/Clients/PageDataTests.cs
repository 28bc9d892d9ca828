using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Configs, backups and volumes in the web UI.</summary>
public sealed class PageDataTests : PageTest
{
    [Fact]
    public async Task A_config_is_changed_rolled_back_and_removed()
    {
        await Browser.OpenAsync("secrets");
        await Page.GetByRole(AriaRole.Link, new() { Name = "configs", Exact = true }).ClickAsync();

        await Button("New config").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("motd");
        await SaveAsync("first");
        await Button("Change motd").ClickAsync();
        await Assertions
            .Expect(Page.GetByRole(AriaRole.Textbox, new() { Name = "Value" }))
            .ToHaveValueAsync("first", new() { Timeout = 60_000 });
        Assert.Empty(await Browser.InspectAsync("change-config"));
        await SaveAsync("second");
        await Cell("2").WaitForAsync();
        await Button("motd").ClickAsync();
        await Heading("Versions of motd").And(Page.Locator(":focus")).WaitForAsync();
        await Button("Use again: version 1 of motd").ClickAsync();
        await Page.GetByText("restored from version 1").WaitForAsync();

        await Button("Remove motd").ClickAsync();
        Assert.True(await Dialog.GetByRole(AriaRole.Button, new() { Name = "Remove" }).IsDisabledAsync());
        await ConfirmAsync("motd");
        await Page.GetByText("No config yet").WaitForAsync();
        await GoneAsync(Heading("Versions of motd"));
        Assert.Contains("gantry config set motd FILE", Browser.Commands.Keys);

        async Task SaveAsync(string value)
        {
            await Page.GetByRole(AriaRole.Textbox, new() { Name = "Value" }).FillAsync(value);
            await Button("Save").ClickAsync();
            await GoneAsync(Button("Save"));
        }
    }

    [Fact]
    public async Task The_cluster_is_backed_up_and_data_without_a_backup_is_named()
    {
        await DeployShopAsync();
        await Browser.OpenAsync("backups");
        await Button("Show recovery key").ClickAsync();
        await Page.GetByText("gantry-recovery-1-").WaitForAsync();
        await Button("Back up now: cluster").ClickAsync();

        // That of the database's volume stays.
        await GoneAsync(Cell("none yet").Nth(1));
        Assert.Empty(await Browser.InspectAsync("recovery-key"));
        await Browser.OpenAsync("");
        await Page.GetByText("Data without a backup").WaitForAsync();
    }

    [Fact]
    public async Task A_stack_is_stopped_and_removed_and_its_volume_stays_until_it_is_named()
    {
        await DeployShopAsync();
        await Browser.OpenAsync("volumes");
        await Page.GetByTitle("In use by shop_db.").WaitForAsync();
        Assert.True(await Button("Remove shop_data").IsDisabledAsync());
        await Button("Measure sizes").ClickAsync();
        await Cell("2.86MiB").WaitForAsync();

        await Browser.OpenAsync("stacks/shop");
        var requested = await Page.RunAndWaitForResponseAsync(
            () => Button("Get newest images for shop").ClickAsync(),
            "**/v1/stacks/shop/redeploy"
        );
        Assert.True(requested.Ok);
        await Button("Scale shop_web to 0").ClickAsync();
        await Dialog.GetByText("Scale shop_web to 0?").WaitForAsync();
        await Page.Keyboard.PressAsync("Escape");
        await Page.GetByRole(AriaRole.Link, new() { Name = "settings", Exact = true }).ClickAsync();
        await Button("Stop shop").ClickAsync();
        await ConfirmAsync();
        await State("stopped").WaitForAsync();
        await Button("Start shop").ClickAsync();
        await State("running").WaitForAsync();
        await Button("Remove shop").ClickAsync();
        await Dialog.GetByText("shop_data").First.WaitForAsync();
        await ConfirmAsync("shop");
        await Page.GetByText("There is no stack of this name").WaitForAsync();

        await Browser.OpenAsync("volumes");
        await Page.GetByText("left over from a removed stack").WaitForAsync();
        var download = await Page.RunAndWaitForDownloadAsync(() =>
            Page.GetByRole(AriaRole.Link, new() { Name = "Download" }).ClickAsync()
        );
        Assert.Equal("shop_data.tar", download.SuggestedFilename);
        Assert.True(new FileInfo(await download.PathAsync()).Length > 3_000_000);
        await Button("Remove shop_data").ClickAsync();
        await ConfirmAsync("shop_data");
        await Page.GetByText("No volume yet").WaitForAsync();
        Assert.Empty(await Server.Cluster.GetContainersAsync(Ct));
    }
}
