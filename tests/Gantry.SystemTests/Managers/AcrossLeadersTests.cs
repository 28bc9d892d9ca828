using Gantry.Client.Routes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Managers;

/// <summary>What must go on under another leader, and through an upgrade of all managers.</summary>
[MostlyWaits]
public sealed class AcrossLeadersTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_open_page_its_login_and_the_ACME_settings_of_the_first_manager_outlive_it()
    {
        using var acme = new AcmeServer();
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 3, Ct);
        var (m1, m2, m3) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        m1.Command = ["server", "--acme-directory", acme.Address, "--acme-ca", acme.CertificateFile];
        await cluster.StartAsync();
        await cluster.RunAsync(m1, "gantry node promote m2");
        await using var browser = await PageBrowser.StartAsync(m2.Machine.Network, Ct);
        await cluster.RunAsync(
            m1,
            $"echo '{PageBrowser.Password}' | gantry user create ana --role admin --password-stdin"
        );
        await browser.GotoAsync(m2.Address);
        await browser.Page.GetByLabel("User name").FillAsync("ana");
        await browser.Page.GetByLabel("Password").FillAsync(PageBrowser.Password);
        await browser.Page.GetByLabel("Password").PressAsync("Enter");
        await browser.Page.GetByRole(AriaRole.Heading, new() { Name = "Stacks" }).WaitForAsync();
        await browser.OpenAsync("managers");

        await ClickAsync("Promote m3");
        await browser.ConfirmAsync();
        await ClickAsync("Make leader: m3");
        await browser.RowAsync("m3", "leader");
        await cluster.WaitForManagersAsync(m2, 3);
        Assert.Empty(await browser.InspectAsync("three-managers"));
        await browser.OpenAsync("");
        await m3.Process.KillAsync(Ct);

        // Only m2 reaches this ACME server.
        acme.Enter = m2.Machine.Network.Enter;
        await acme.StartAsync(httpPort: 80, tlsPort: 443, Ct, m2.Machine.Address);
        await cluster.RunAsync(m2, "gantry node update --availability pause m3; gantry cluster transfer-leader m2");
        await m2.Api.DeployAsync(
            "later",
            Composes.Shell("sleep 600", "x-gantry: {ingress: {host: app.example.com, port: 80, tls: auto}}"),
            Ct
        );
        await browser.Page.GetByRole(AriaRole.Link, new() { Name = "later" }).First.WaitForAsync();
        await cluster.WaitUntilAsync(
            async () =>
                (await cluster.RunAsync(m2, "gantry events -o json")).Contains(
                    "certificate.issued",
                    StringComparison.Ordinal
                ),
            "the certificate is issued"
        );

        await browser.OpenAsync("managers");
        await browser.RowAsync("m3", "unreachable");
        await ClickAsync("Demote m3");
        await browser.ConfirmAsync();
        await cluster.WaitForStatusAsync(m2, status => status.Managers.Count == 2);

        Task ClickAsync(string name) =>
            browser.Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();
    }

    [Fact]
    public async Task The_telemetry_port_of_a_follower_leads_to_Swagger_UI_which_sends_a_request()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 2, Ct);
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.TolerateLoad();
        await cluster.StartAsync();
        await cluster.RunAsync(m1, "gantry node promote m2; gantry user create ana --role admin --no-password");
        var token = await cluster.RunAsync(m1, "gantry token create browser --user ana");
        await using var browser = await PageBrowser.StartAsync(m2.Machine.Network, Ct);
        var page = browser.Page;

        await browser.GotoAsync($"{m2.Telemetry}swagger/index.html");
        await page.Locator(".auth-wrapper .authorize").ClickAsync();
        await page.Locator(".modal-ux input").FillAsync(token);
        await page.Locator(".modal-ux button.authorize").ClickAsync();
        await page.Locator(".modal-ux button.btn-done").ClickAsync();
        await page.Locator(".opblock-get .opblock-summary-control").First.ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Try it out" }).ClickAsync();
        var response = await page.RunAndWaitForResponseAsync(
            () => page.Locator("button.execute").ClickAsync(),
            response => response.Url.StartsWith($"{m2.Address}/v1/", StringComparison.Ordinal)
        );

        Assert.Equal(200, response.Status);
        Assert.Empty(browser.Errors);
        await m2.Machine.Network.RunAsync(Ct, "curl", "-sfI", "--noproxy", "*", $"{m2.Telemetry}openapi/v1.json");
    }

    [Fact]
    public async Task An_upgrade_of_three_managers_takes_the_leader_last_and_disturbs_no_container_request_or_schedule()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 3, Ct);
        foreach (var node in cluster.Nodes)
            node.Machine.Network.Binary = await GantryBinary.CopyAsync(
                Directory.CreateDirectory($"{node.Folder}/bin").FullName,
                Ct
            );
        cluster.TolerateLoad();
        await cluster.StartAsync();
        var m1 = cluster.Nodes[0];
        await cluster.DeployAsync("app", RoutedStack.Compose);
        await cluster.DeployAsync(
            "cron",
            Composes.Shell("true", "network_mode: none", "x-gantry: {cron: {schedule: '* * * * *'}}")
        );
        await cluster.RunAsync(m1, "gantry node promote m2 m3; gantry cluster transfer-leader m1");
        var (before, done) = (await cluster.ListContainersAsync("app"), $"{m1.Folder}/done");
        var clients = cluster
            .Nodes.Select(node =>
                node.Machine.Network.RunAsync(
                    Ct,
                    "sh",
                    "-c",
                    RoutedStack.BuildRequestLoop(
                        $"busybox wget --header 'Host: moving.test' http://{node.Machine.Address}/",
                        $"sleep 0.1; [ -e {done} ]"
                    )
                )
            )
            .ToList();
        await File.AppendAllTextAsync(await GantryBinary.CopyAsync(m1.Folder, Ct), "another build", Ct);

        await cluster.RunAsync(cluster.Nodes[1], $"gantry cluster upgrade --to {m1.Folder}/gantry");

        await File.WriteAllTextAsync(done, "", Ct);
        Assert.Equal("", string.Concat(await Task.WhenAll(clients)));
        var status = await m1.Api.GetAsync(ClusterApi.GetUpgrade, Ct);
        Assert.Equal(["m2", "m3", "m1"], status.Upgrade?.Upgraded ?? []);
        foreach (var node in cluster.Nodes)
            await HostTool.RunAsync(Ct, "cmp", $"{m1.Folder}/gantry", $"/proc/{node.Process.Id}/exe");
        Assert.Equal(before, await cluster.ListContainersAsync("app"));
        var upgradedAt = TimeProvider.System.GetUtcNow();
        await cluster.WaitUntilAsync(
            async () => (await m1.Api.GetRunsAsync("cron_main", Ct)).Any(run => run.CreatedAt > upgradedAt),
            "the new leader starts the job"
        );
        Assert.Distinct((await m1.Api.GetRunsAsync("cron_main", Ct)).Select(run => run.ScheduledFor));
    }
}
