using System.Text.RegularExpressions;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Ingress;

/// <summary><c>samples/shop</c> from a repository, under load, with the route on <c>app</c> and without its health check.</summary>
public sealed class RequestReleaseTests
{
    private const string Override = """
        services:
          app:
            healthcheck: !reset null
            environment: {VERSION: "${APP}"}
            x-gantry: {ingress: {host: shop.test, port: 8000, tls: internal}}
          proxy: !reset null
          report: !reset null
        """;

    private const string Commit = """
        commit() { echo "APP=$1" >.env; git add -A; git -c user.name=Ana -c user.email=ana@example.com commit -qm "version $1"; }
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_commit_that_fails_every_page_is_rolled_back_and_can_be_studied_five_deploys_later()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);
        // The worker runs only the ingress.
        var edge = cluster.Workers[0].Machine;
        await cluster.Server.RunScriptAsync($"gantry node cordon {edge.Name}", Ct);
        await ShopImages.LoadAsync(ShopImages.All, [cluster.ServerMachine], Ct);
        await using var ssh = await SshServer.StartAsync(cluster.ServerMachine, Ct);
        var folder = Directory.CreateDirectory($"{ssh.Home}/shop").FullName;
        File.Copy(ShopCluster.ComposePath, $"{folder}/compose.yaml");
        await File.WriteAllTextAsync($"{folder}/compose.override.yaml", Override, Ct);
        await RunAsync(
            $"git init -q; commit 1; gantry secret set db-password --generate 32; gantry deploy shop --git root@{cluster.ServerMachine.Address}:{folder} --git-key-file {ssh.Identity} --git-host-key '{ssh.Fingerprint}' --allow external.secrets=db-password"
        );

        // Only a file that sets a limit is told that there were too few requests to judge.
        Assert.DoesNotContain(
            "not judged",
            await RunAsync("commit 2; gantry source sync shop 2>&1"),
            StringComparison.Ordinal
        );

        await using var receiver = new WebhookReceiver(
            await cluster.ServerMachine.Network.BindAsync(cluster.ServerMachine.Address)
        );
        await receiver.StartAsync(Ct);
        await RunAsync($"gantry notification add team {receiver.Url}/hook");
        var authority = await RunAsync("gantry certificate inspect internal-ca --pem");
        await using var first = new OrderWriter(cluster.Lab.Switch.Neighbour, edge, authority);
        await using var second = new OrderWriter(cluster.Lab.Switch.Neighbour, edge, authority);
        Assert.Contains(
            "The new tasks have failed",
            await RunAsync("commit failing; ! gantry source sync shop 2>&1"),
            StringComparison.Ordinal
        );
        await WaitForNotificationAsync("The new tasks have failed");
        for (var version = 3; version < 7; version++)
            await RunAsync($"commit {version}; gantry source sync shop");
        Assert.Contains(
            "watching the requests",
            await RunAsync(
                "sed -i 's/pre_deploy:/max_error_rate: 5%, watch: 8s, &/' compose.yaml; commit 7; gantry source sync shop --progress plain 2>&1"
            ),
            StringComparison.Ordinal
        );
        Assert.Matches(@"answering +[\d.]+ +[\d.]+% +[\d.]+m?s / ", await RunAsync("gantry ingress routes"));

        Assert.Matches(@"Requests: [\d.]+/s in the last minute, [\d.]+% errors", await RunAsync("gantry status shop"));

        await StudyAsync(cluster);

        await RunAsync("sed -i 's/5%, watch: 8s/off/' compose.yaml; commit failing; gantry source sync shop");
        await WaitForNotificationAsync("last release before the errors .*(just before|min earlier): version failing");

        Task WaitForNotificationAsync(string pattern) =>
            Eventually.HoldsAsync(
                _ => Task.FromResult(receiver.List("/hook").Exists(sent => Regex.IsMatch(sent.Body, pattern))),
                4 * Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync($"a notification matches '{pattern}'"),
                Ct
            );

        Task<string> RunAsync(string script) => cluster.Server.RunScriptAsync($"cd {folder}\n{Commit}\n{script}", Ct);
    }

    private static async Task StudyAsync(LabCluster cluster)
    {
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();

        // build/screenshot.sh takes the pictures of the README from here.
        await browser.RowAsync("shop", "https://", "/s", "% errors");
        Assert.Empty(await browser.InspectAsync("home"));
        await browser.OpenAsync("stacks/shop");
        await browser.Page.GetByRole(AriaRole.Img, new() { Name = "Requests over the last hour" }).WaitForAsync();
        Assert.Empty(await browser.InspectAsync("stack"));

        await browser.OpenAsync("services/shop_app");
        var chart = browser.Page.Locator(".meter", new() { HasText = "Errors" });
        await chart.Locator(".mark.restart").First.WaitForAsync(new() { State = WaitForSelectorState.Attached });
        List<string> values = [];
        foreach (var column in await chart.Locator("rect").AllAsync())
        {
            await column.DispatchEventAsync("mouseover");
            values.Add(await chart.Locator(".value").InnerTextAsync());
        }

        Assert.Matches(@"· [1-9][\d.]*%", string.Join(' ', values));
        Assert.Empty(await browser.InspectAsync("requests"));

        await browser.OpenAsync("events");
        await browser
            .Page.GetByRole(AriaRole.Searchbox)
            .Or(browser.Page.GetByRole(AriaRole.Textbox))
            .Last.FillAsync("failed and is rolled back");
        await browser
            .Page.Locator("tr", new() { HasText = "failed and is rolled back" })
            .GetByText("Show output")
            .ClickAsync();
        await browser.Page.GetByText("RuntimeError: this version fails on every page").Last.WaitForAsync();
    }
}
