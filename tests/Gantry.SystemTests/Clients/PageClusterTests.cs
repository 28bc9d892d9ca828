using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>The pages of the web UI that are about the whole cluster.</summary>
public sealed class PageClusterTests : PageTest
{
    [Fact]
    public async Task A_node_is_labelled_and_cordoned_and_another_is_invited()
    {
        await Browser.OpenAsync("nodes");
        await Button("Add a node").ClickAsync();
        await Page.GetByText(
                $"gantry worker --join https://{Cluster.ServerMachine.Address}:4000 --token gantry-join-1-"
            )
            .WaitForAsync();
        await Button("Copy").ClickAsync();
        await Button("Copied").WaitForAsync();
        await Browser.OpenAsync("nodes/m1");
        await Page.GetByLabel("Key").FillAsync(" zone ");
        await Page.GetByLabel("Value").FillAsync("east");
        await Button("Add label").ClickAsync();
        await Button("Remove label zone").ClickAsync();
        await GoneAsync(Button("Remove label zone"));
        await Button("Cordon m1").ClickAsync();
        await State("paused").WaitForAsync();
        await Button("Uncordon m1").ClickAsync();
        await State("ready").WaitForAsync();
        Assert.Contains("gantry node update --label-rm zone m1", Browser.Commands.Keys);
    }

    [Fact]
    public async Task A_route_is_paused_and_a_certificate_is_stored()
    {
        await DeployShopAsync();
        await Browser.OpenAsync("ingress");
        await Button("Pause shop.example.com/").ClickAsync();
        await ConfirmAsync();
        await Button("Resume shop.example.com/").ClickAsync();
        await Cell("active").WaitForAsync();
        var (certificate, key) = SecureClient.SelfSigned("shop.example.com");
        await Button("Store a certificate").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("bought");
        await Page.GetByLabel("Certificate and intermediates").FillAsync(certificate);
        await Page.GetByLabel("Private key").FillAsync(key);
        Assert.Empty(await Browser.InspectAsync("store-certificate"));
        await Button("Save").ClickAsync();
        await Cell("valid").WaitForAsync();
        await Button("Inspect bought").ClickAsync();
        await Page.Locator("dialog .output")
            .Filter(new() { HasText = "shop.example.com", HasNotText = "PRIVATE KEY" })
            .WaitForAsync();
        await Page.Keyboard.PressAsync("Escape");
        await Button("Remove bought").ClickAsync();
        await ConfirmAsync("bought");
        await GoneAsync(Cell("valid"));
        Assert.Contains("gantry certificate rm bought", Browser.Commands.Keys);
    }

    [Fact]
    public async Task A_network_a_volume_and_a_route_are_created_without_a_stack()
    {
        await Browser.OpenAsync("networks");
        await Button("Check").ClickAsync();
        await Page.GetByText("lead where they should, on every node").WaitForAsync();
        await Button("New network").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("backend");
        await Button("Create").ClickAsync();
        await Button("Remove backend").ClickAsync();
        await ConfirmAsync();
        await GoneAsync(Button("Remove backend"));

        await Browser.OpenAsync("volumes");
        await Button("New volume").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("uploads");
        await Button("Create").ClickAsync();
        await Button("Remove uploads").WaitForAsync();
        Assert.Equal(0, await Page.GetByRole(AriaRole.Link, new() { Name = "Download" }).CountAsync());

        var gantry = new GantryCommand(Server.Folder) { ["GANTRY_HOST"] = $"unix://{Server.SocketPath}" };
        (
            await gantry.RunScriptAsync("gantry service create --name alone --replicas 0 busybox:1.36", Ct)
        ).ExpectSuccess();
        await Browser.OpenAsync("ingress");
        await Button("New route").ClickAsync();
        await Page.GetByLabel("Host and path").FillAsync("alone.test/api");
        await Page.GetByLabel("Service", new() { Exact = true }).FillAsync("alone");
        await Button("Save route").ClickAsync();
        await GoneAsync(Button("Save route"));
        await Button("Edit alone.test/api").ClickAsync();
        await Page.GetByLabel("TLS: auto").FillAsync("internal");
        await Button("Save route").ClickAsync();
        await Browser.RowAsync("alone.test/api", "internal");
        await Button("Remove alone.test/api").ClickAsync();
        await ConfirmAsync();
        await GoneAsync(Button("Remove alone.test/api"));
    }

    [Fact]
    public async Task An_image_is_removed_from_the_registry()
    {
        const string Image = "gantry.internal/shop/web:1";
        await Browser.OpenAsync("images");
        var gantry = new GantryCommand(Server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{Server.SocketPath}",
            ["DOCKER_HOST"] = $"unix://{Cluster.ServerMachine.Engine.SocketPath}",
        };
        (
            await gantry.RunScriptAsync($"docker tag busybox:1.36 {Image}; gantry image push {Image}", Ct)
        ).ExpectSuccess();
        await Browser.RowAsync(Image, "registry");
        await Button($"Remove {Image}").ClickAsync();
        await ConfirmAsync("shop/web");
        await GoneAsync(Button($"Remove {Image}"));
    }

    [Fact]
    public async Task A_failed_operation_is_retried()
    {
        var gantry = new GantryCommand(Server.Folder) { ["GANTRY_HOST"] = $"unix://{Server.SocketPath}" };
        (await gantry.RunScriptAsync("gantry volume create outside --shared --node m1 --folder /", Ct)).Expect(
            ExitCode.Error
        );
        await Browser.OpenAsync("provisioning");
        await Browser.RowAsync("outside", "--shared-dir");
        await Button("Repair outside").ClickAsync();
        await ConfirmAsync();
        await Button("Retry operation 2").ClickAsync();
        await ConfirmAsync();
        await Browser.OutcomeAsync("Retry operation 2", "failed");
        await Button("Remove outside").ClickAsync();
        await ConfirmAsync();
        await GoneAsync(Button("Remove outside"));
    }

    [Fact]
    public async Task A_channel_is_tested_silenced_and_removed_and_the_audit_log_shows_it()
    {
        await Browser.OpenAsync("notifications");
        await Button("New channel").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("ops");
        await Page.GetByLabel("URL", new() { Exact = true }).FillAsync("http://127.0.0.1:1/hook");
        await Button("Add channel").ClickAsync();
        await Page.GetByText("whsec_").WaitForAsync();
        await Button("Test ops").ClickAsync();
        await Browser.RowAsync("ops", "Cannot send to 127.0.0.1:1");
        await Button("New silence").ClickAsync();
        await Button("Silence").ClickAsync();
        await Button("End the silence of all").ClickAsync();
        await GoneAsync(Button("End the silence of all"));
        await Button("Remove ops").ClickAsync();
        await ConfirmAsync();
        await GoneAsync(Button("Remove ops"));

        await Browser.OpenAsync("audit");
        await Page.GetByLabel("Type", new() { Exact = true }).FillAsync("notification.removed");
        await Button("Search").ClickAsync();
        await GoneAsync(Page.GetByText("notification.added"));
        await Browser.RowAsync("notification.removed", "ops");
        await Button("Verify").ClickAsync();
        await Page.GetByText("events are unchanged").WaitForAsync();
    }
}
