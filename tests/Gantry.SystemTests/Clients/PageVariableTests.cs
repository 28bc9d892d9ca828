using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>Stored variables and <c>down</c> in a real browser.</summary>
public sealed class PageVariableTests : PageTest
{
    private const string Web =
        "services: {web: {image: 'busybox:1.36', command: sleep 1d, stop_signal: SIGKILL, environment: {LEVEL: '${LEVEL:-info}'}}}";

    [Fact]
    public async Task A_variable_is_set_and_masked_and_stays_when_the_stack_is_taken_down()
    {
        await Server.DeployAndWaitAsync("shop", Web, Ct);

        await Browser.OpenAsync("stacks/shop?tab=variables");
        await Page.GetByLabel("Name of the variable").FillAsync("LEVEL");
        await Page.GetByLabel("Value of the variable").FillAsync("debug");
        await Button("Set").ClickAsync();
        await ConfirmAsync();
        await Page.GetByText("••••••").WaitForAsync();
        await Page.GetByLabel("Show LEVEL").ClickAsync();
        await Page.GetByText("debug").WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("variables"));
        await OpenTabAsync("settings");
        await Button("Take down shop").ClickAsync();
        await ConfirmAsync();

        await Button("Start shop").WaitForAsync();
        Assert.Equal(
            "LEVEL=debug\n",
            (await Cluster.RunGantryAsync(Ct, "env", "ls", "-p", "shop")).ExpectSuccess().Output
        );
    }
}
