using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Users, tokens and roles in the web UI.</summary>
public sealed class PageAccountTests : PageTest
{
    [Fact]
    public async Task A_user_chooses_a_theme_and_changes_the_password()
    {
        await Browser.OpenAsync("settings");
        await Browser.FactAsync("Role", "admin");
        await Button("dark").ClickAsync();
        await Page.WaitForFunctionAsync("() => getComputedStyle(document.documentElement).colorScheme === 'dark'");
        await Button("system").ClickAsync();

        await Browser.OpenAsync("settings");
        await Page.GetByLabel("Current password").FillAsync(Password);
        await Page.GetByLabel("New password").FillAsync("another horse battery");
        await Page.GetByLabel("The same again").FillAsync("another horse battery");
        await Button("Change password").ClickAsync();
        await ConfirmAsync();
        await LogInAsync("ana", "another horse battery");
        await Heading("Settings").WaitForAsync();
        Assert.Contains("gantry user password", Browser.Commands.Keys);
    }

    [Fact]
    public async Task A_token_works_until_it_is_revoked()
    {
        await Browser.OpenAsync("settings?tab=tokens");
        await Page.GetByLabel("Purpose of the token").FillAsync("ci");
        await Button("Create a token").ClickAsync();
        var token = await Page.Locator(".secret code").InnerTextAsync();
        Assert.Equal(200, await StatusAsync(token));
        await Button("Revoke ci").ClickAsync();
        await ConfirmAsync();
        await Page.GetByText("it is shown only once").WaitForAsync(new() { State = WaitForSelectorState.Hidden });
        Assert.Equal(401, await StatusAsync(token));

        Task<int> StatusAsync(string bearer) =>
            Page.EvaluateAsync<int>(
                "token => fetch('v1/me', { credentials: 'omit', headers: { Authorization: `Bearer ${token}` } }).then(answer => answer.status)",
                bearer
            );
    }

    [Fact]
    public async Task Users_are_created_changed_and_removed()
    {
        await Browser.OpenAsync("settings?tab=users");
        await Page.GetByLabel("User name").FillAsync("ben");
        await Page.GetByLabel("New password").FillAsync(Password);
        await Page.GetByLabel("The same again").FillAsync(Password);
        await Button("Create").ClickAsync();
        await ConfirmAsync();
        await Cell("deployer").WaitForAsync();
        await Button("Change ben").ClickAsync();
        await Page.GetByLabel("Roles").FillAsync("deployer:shop");
        await Page.GetByLabel("Allow rules").FillAsync("cap_add=NET_ADMIN");
        Assert.Empty(await Browser.InspectAsync("change-user"));
        await Button("Save").ClickAsync();
        await ConfirmAsync();
        await Cell("deployer:shop may deploy cap_add=NET_ADMIN").WaitForAsync();
        await Button("Remove ben").ClickAsync();
        await ConfirmAsync("ben");
        await GoneAsync(Cell("ben"));
        Assert.Contains("gantry user create ben --role deployer", Browser.Commands.Keys);
    }

    [Fact]
    public async Task A_role_in_one_stack_sees_only_what_it_may_use()
    {
        await DeployShopAsync();
        var command = new GantryCommand(Server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{Server.SocketPath}",
            Input = Password,
        };
        (
            await command.RunAsync(Ct, "user", "create", "dora", "--role", "deployer:shop", "--password-stdin")
        ).ExpectSuccess();
        await Button("Log out").ClickAsync();
        await LogInAsync("dora", "not her password");
        await Page.GetByRole(AriaRole.Alert).GetByText("Wrong user name or password").WaitForAsync();
        await LogInAsync("dora", Password);
        await Page.GetByText("1 stack").Or(Heading("Needs attention")).WaitForAsync();
        foreach (var (path, title) in new[] { ("nodes/m1", "Nodes"), ("map", "Map") })
        {
            await Browser.OpenAsync(path);
            await Heading(title).WaitForAsync();
            await Page.GetByText("This page needs the role viewer in the whole cluster").WaitForAsync();
        }

        await Browser.OpenAsync("ingress");
        await Button("Pause shop.example.com/").ClickAsync();
        await ConfirmAsync();
        Assert.Equal(0, await Button("Store a certificate").CountAsync());
        Assert.Equal(
            ["Stacks", "Activity", "Network", "Data", "Settings"],
            await Page.Locator(".rail-link > span:not(.badge)").AllInnerTextsAsync()
        );
        await Button("Resume shop.example.com/").ClickAsync();
        await Cell("active").WaitForAsync();
        Assert.False(await Page.GetByText("This page is incomplete").IsVisibleAsync());
        await Page.RouteAsync("**/v1/networks?watch=true", route => route.FulfillAsync(new() { Status = 503 }));
        await Browser.OpenAsync("networks");
        await Page.GetByText("This page is incomplete: The server returned status 503.").WaitForAsync();
        await Browser.OpenAsync("settings?tab=users");
        await Browser.FactAsync("Role", "deployer in shop");
        await GoneAsync(Page.GetByText("This page is incomplete"));
        await Page.GetByLabel("Current password").FillAsync("not her password");
        await Page.GetByLabel("New password").FillAsync("another horse battery");
        await Page.GetByLabel("The same again").FillAsync("another horse battery");
        await Button("Change password").ClickAsync();
        await Page.GetByRole(AriaRole.Alert).GetByText("Wrong current password").WaitForAsync();

        // Changing the user's role ends her session. A viewer sees a volume, but not its content.
        await Browser.OpenAsync("volumes");
        var download = Page.GetByRole(AriaRole.Link, new() { Name = "Download" });
        await download.WaitForAsync();
        (await command.RunAsync(Ct, "user", "update", "dora", "--role", "viewer:shop")).ExpectSuccess();
        await LogInAsync("dora", Password);
        await Page.Locator(".who").WaitForAsync();
        await Browser.OpenAsync("volumes");
        await Button("Inspect shop_data").WaitForAsync();
        Assert.Equal(0, await download.CountAsync());

        // Removing the user logs her out.
        (await command.RunAsync(Ct, "user", "rm", "dora")).ExpectSuccess();
        await LogInAsync("ana", Password);
        await Heading("Volumes").WaitForAsync();
    }

    [Fact]
    public async Task The_page_loads_again_if_one_of_its_files_is_lost()
    {
        // That happens when the network interfaces of the browser's machine change.
        await Page.RouteAsync("**/gantry.js", lost => lost.AbortAsync(), new() { Times = 1 });

        await Page.ReloadAsync();

        await Button("Log out").WaitForAsync();
    }
}
