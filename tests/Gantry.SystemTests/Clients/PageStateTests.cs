using Gantry.SystemTests.Labs;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>What the web UI shows is current, and belongs to the object that it is shown for.</summary>
public sealed class PageStateTests : PageTest
{
    [Fact]
    public async Task A_server_that_hangs_is_noticed_and_the_editor_works_again_when_it_answers()
    {
        await Browser.OpenAsync("deploy");
        await Page.GetByLabel("Compose file").FillAsync(Shop);
        await Page.RouteAsync("**/v1/**", _ => { });
        await Page.GetByLabel("Name of the stack").FillAsync("shop");
        await Page.Locator(".offline").GetByText("The server does not answer").WaitForAsync();
        await Page.Locator(".refusal").GetByText("The server does not respond").WaitForAsync();

        await Page.UnrouteAsync("**/v1/**");

        await GoneAsync(Page.Locator(".offline"));
        await Browser.DeployButton(3).ClickAsync();
        await Heading("shop revision 1").WaitForAsync();
    }

    [Fact]
    public async Task Pages_follow_the_command_line_and_keep_nothing_of_another_object()
    {
        await DeployShopAsync();
        await Browser.OpenAsync("stacks/shop?tab=variables");
        await Heading("Variables").WaitForAsync();
        await Server.RunScriptAsync("gantry env set -p shop UNUSED=1 --yes", Ct);
        await Button("Show UNUSED").WaitForAsync();

        await Browser.OpenAsync("services/shop_web?tab=settings");
        await Page.GetByLabel("New image").FillAsync("localhost/web:2");
        await Browser.OpenAsync("services/shop_db?tab=settings");
        await Page.GetByText("VERSION").WaitForAsync();
        Assert.Equal("", await Page.GetByLabel("New image").InputValueAsync());

        var ids = new List<string>();
        for (var count = 0; count < 4; count++)
            ids.Insert(0, (await Server.RunScriptAsync("gantry backup run shop_db", Ct)).Trim());
        await Browser.OpenAsync("backups?q=cluster");
        await Button($"Restore {ids[0]}").WaitForAsync();
        var rows = Page.GetByRole(AriaRole.Button, new() { NameRegex = new("^Restore ") });
        Assert.Equal(
            ids,
            await rows.EvaluateAllAsync<string[]>("buttons => buttons.map(b => b.ariaLabel.split(' ')[1])")
        );

        await Button($"Delete {ids[1]}").ClickAsync();
        await ConfirmAsync(ids[1]);
        await GoneAsync(Button($"Restore {ids[1]}"));
    }

    [Fact]
    public async Task Activity_finds_who_has_changed_what_and_events_go_back()
    {
        await Server.RunScriptAsync(
            "gantry node update m1 --label-add rack=seven; for i in $(seq 110); do gantry volume create v$i; done",
            Ct
        );

        await Browser.OpenAsync("activity");
        await Page.GetByLabel("Filter").FillAsync("seven");
        await Browser.RowAsync("m1", "rack");
        Assert.Empty(await Browser.InspectAsync("activity"));

        await Browser.OpenAsync("events");
        await Button("Show older").ClickAsync();
        await Browser.RowAsync("ana");
        await GoneAsync(Button("Show older"));
    }

    [Fact]
    public async Task The_search_finds_tabs_and_the_editor_undoes_a_line_break()
    {
        foreach (var word in (string[])["Alerts", "Certificates", "Users", "Tokens"])
        {
            await Page.Locator("button.search").ClickAsync();
            await Page.GetByRole(AriaRole.Combobox, new() { Name = "Search" }).FillAsync(word);
            await Page.GetByRole(AriaRole.Option, new() { Name = $"{word} page" }).ClickAsync();
        }

        await Browser.OpenAsync("deploy");
        var file = Page.GetByLabel("Compose file");
        var template = await file.InputValueAsync();
        await file.PressSequentiallyAsync("a:\nb");
        for (var step = 0; step < 4; step++)
            await file.PressAsync("Control+z");
        Assert.Equal(template, await file.InputValueAsync());
    }
}
