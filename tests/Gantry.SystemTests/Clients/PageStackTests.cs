using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>The jobs of one application, done in a real browser from its own page.</summary>
public sealed class PageStackTests : PageTest
{
    private const string Orders = """
        services:
          db:
            image: busybox:1.36
            command: [sh, -c, "test -e /data/order || echo first > /data/order; exec httpd -f -p 8080"]
            stop_signal: SIGKILL
            volumes: [data:/data]
            x-gantry: {backup: {schedule: "off"}, ingress: {host: shop.example.com, port: 8080, tls: off}}
        volumes: {data: {}}
        """;

    private const string Pasted = """
        # The shop
        services:
          web:
            image: busybox:1.36
            command: [sh, -ec, "test ${MODE:-live} = live || { echo 'MODE must be live'; exit 1; }; echo $$API_KEY > /tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
            stop_signal: SIGKILL
            deploy: {update_config: {monitor: 1s, order: stop-first, failure_action: continue}}
          db:
            image: busybox:1.36
            command: sleep 1d
            stop_signal: SIGKILL
            volumes: [data:/data]  # orders
        volumes: {data: {}}
        """;

    [Fact]
    public async Task The_home_page_leads_to_the_data_of_a_stack_which_is_saved_and_restored()
    {
        await Server.DeployAndWaitAsync("shop", Orders, Ct);

        await Browser.RowAsync("shop", "running", "http://shop.example.com", "revision 1", "1 volume has none");
        Assert.Equal(0, await Page.GetByText("All is well").CountAsync());
        Assert.Empty(await Browser.InspectAsync("calm-home"));
        await Page.GetByText("1 volume has none").ClickAsync();
        await Page.Locator("td[data-label=Size]").Filter(new() { HasTextRegex = new(@"^\d") }).First.WaitForAsync();
        await Button("Back up now: shop").ClickAsync();
        await Page.GetByRole(AriaRole.Button, new() { NameRegex = new("^Restore ") }).ClickAsync();
        await Server.RunScriptAsync("gantry exec shop_db sh -c 'echo second > /data/order'", Ct);
        await Page.GetByText("The backups are on the same machine as the data").WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("calm-data"));
        await Page.GetByRole(AriaRole.Dialog).Locator(".primary").ClickAsync();
        await ConfirmAsync();

        await Browser.RowAsync("Restore", "succeeded");
        await WaitForOutputAsync("first\n", "shop_db", "cat", "/data/order");
    }

    [Fact]
    public async Task A_site_whose_requests_fail_is_red_on_each_of_its_pages()
    {
        const string Failing = """
            services:
              web:
                image: busybox:1.36
                command: [sh, -c, "mkdir cgi-bin; printf '#!/bin/sh\\necho Status: 500; echo' > cgi-bin/index.cgi; chmod +x cgi-bin/*; exec httpd -f"]
                stop_signal: SIGKILL
                x-gantry: {ingress: {host: shop.example.com, port: 80, tls: off}}
            """;
        await Server.DeployAndWaitAsync("shop", Failing, Ct);

        await Eventually.HoldsAsync(
            async ct =>
            {
                await Cluster.ServerMachine.Network.RunAsync(
                    ct,
                    "curl",
                    "-s",
                    "-H",
                    "Host: shop.example.com",
                    $"{Server.Ingress}?[1-5]"
                );
                return await Page.Locator("tbody .state-bad").GetByText("failing").IsVisibleAsync();
            },
            TimeSpan.FromMinutes(5),
            () => Cluster.FormatDiagnosticsAsync("the home page shows that the site fails"),
            Ct
        );

        foreach (var path in (string[])["stacks/shop", "services/shop_web"])
        {
            await Browser.OpenAsync(path);
            await Page.Locator("header.head", new() { HasText = path.Split('/', '_')[^1] })
                .Locator(".state-bad")
                .GetByText("failing")
                .WaitForAsync();
            Assert.Empty(await Browser.InspectAsync($"failing-{path.Split('/')[0]}"));
        }
    }

    [Fact]
    public async Task The_overview_has_charts_a_shell_and_a_restart()
    {
        await Server.DeployAndWaitAsync("shop", Orders, Ct);

        await Browser.OpenAsync("stacks/shop");
        await Page.GetByRole(AriaRole.Img, new() { Name = "Memory over the last hour" }).WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("calm-stack"));
        await Page.GetByRole(AriaRole.Link, new() { Name = "Shell in db" }).ClickAsync();
        await Page.GetByText("Connected").WaitForAsync();
        await Page.GoBackAsync();
        await Button("Restart shop_db").ClickAsync();
        await OpenTabAsync("releases");

        await Page.GetByRole(AriaRole.Link, new() { Name = "Restart shop_db" }).WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("calm-releases"));
    }

    [Fact]
    public async Task A_pasted_project_gets_a_domain_a_secret_and_a_schedule_in_its_own_text()
    {
        using var dns = await StartDnsAsync($"--host-record=shop.example.com,{Cluster.ServerMachine.Address}");
        await PasteAsync();

        await OpenTabAsync("domains");
        await Page.GetByLabel("Domain", new() { Exact = true }).FillAsync("not a name");
        await Page.GetByLabel("Port in the container").FillAsync("8080");
        await Button("Add domain").ClickAsync();
        await Page.GetByRole(AriaRole.Alert).GetByText("must be a host name").WaitForAsync();
        await Page.GetByLabel("Domain", new() { Exact = true }).FillAsync("https://shop.example.com/");
        await Page.GetByLabel("HTTPS").SelectOptionAsync("internal");
        await Button("Add domain").ClickAsync();
        await Dialog.Locator(".added").GetByText("{host: shop.example.com, port: 8080, tls: internal}").WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("review-domain"));
        await ConfirmAsync();
        await Browser.RowAsync("https://shop.example.com", "web", "points here", "internal");
        Assert.Empty(await Browser.InspectAsync("calm-domains"));

        await OpenTabAsync("variables");
        await Page.GetByLabel("Name of the secret").FillAsync("API_KEY");
        await Page.GetByLabel("Value of the secret").FillAsync("first");
        await Button("Give secret").ClickAsync();
        await Dialog.Locator(".plan").GetByText("gets new containers").WaitForAsync();
        await ConfirmAsync();
        await WaitForOutputAsync("first\n", "shop_web", "cat", "/tmp/index.html");
        await Button("Change API_KEY").ClickAsync();
        await Page.Locator("dialog textarea").FillAsync("second");
        Assert.Empty(await Browser.InspectAsync("calm-secrets"));
        await Button("Save").ClickAsync();
        await ConfirmAsync();
        await Browser.OutcomeAsync("Save shop_API_KEY");
        await WaitForOutputAsync("second\n", "shop_web", "cat", "/tmp/index.html");

        await OpenTabAsync("data");
        await Page.GetByLabel("When").SelectOptionAsync("@hourly");
        await Button("Change schedule").ClickAsync();
        await ConfirmAsync();
        await Page.GetByText("db: Every hour").WaitForAsync();

        await OpenTabAsync("settings");
        await Page.GetByText("compose.yaml").ClickAsync();
        await Page.Locator(".output")
            .Filter(new() { HasText = "# The shop" })
            .Filter(new() { HasText = "# orders" })
            .Filter(new() { HasText = "@hourly" })
            .WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("calm-settings"));
    }

    [Fact]
    public async Task The_editor_asks_for_the_variables_files_and_secrets_that_a_pasted_project_lacks()
    {
        const string Incomplete = """
            name: notes
            services:
              web:
                image: busybox:1.36
                command: [sh, -c, "echo ${SITE:?} $$(cat /run/secrets/*) > /tmp/seen; exec sleep 1d"]
                stop_signal: SIGKILL
                env_file: web.env
                secrets: [api_key, tls]
            secrets:
              api_key: {x-gantry: {stored: true}}
              tls: {file: ./tls.txt}
            """;
        await Browser.OpenAsync("deploy");
        await Page.GetByLabel("Compose file").FillAsync(Incomplete);

        foreach (var (file, content) in new[] { (".env", "SITE=home"), ("web.env", "A=b"), ("tls.txt", "-tls") })
        {
            await Button($"Add {file}").ClickAsync();
            await Page.Locator(".files .active").GetByText(file).WaitForAsync();
            await Page.GetByLabel("Compose file").FillAsync(content);
        }

        await Page.GetByLabel("Value of notes_api_key").FillAsync("key");
        Assert.Empty(await Browser.InspectAsync("editor-secret"));
        await Button("Save").ClickAsync();
        await Browser.DeployButton(1).ClickAsync();

        await WaitForOutputAsync("home key-tls\n", "notes_web", "cat", "/tmp/seen");
    }

    [Fact]
    public async Task A_release_that_waits_says_why_on_the_stack_and_before_the_next_change()
    {
        const string Published = """
            services:
              web: {image: busybox:1.36, command: httpd -f -p 8000, stop_signal: SIGKILL, ports: ["8088:8000"]}
            """;
        await Server.DeployAndWaitAsync("shop", Published, Ct);
        await Browser.OpenAsync("stacks/shop?tab=domains");
        await Page.GetByLabel("Domain", new() { Exact = true }).FillAsync("https://Shop.example.com/login");
        await Page.GetByLabel("Port in the container").FillAsync("8088");
        await Page.GetByLabel("HTTPS").SelectOptionAsync("off");
        await Button("Add domain").ClickAsync();
        await Dialog.GetByText("A route needs the port in the container: 8000").WaitForAsync();
        await ConfirmAsync();

        await Page.GetByRole(AriaRole.Status).GetByText("It listens on port 8000").WaitForAsync();
        await OpenTabAsync("releases");
        await Page.Locator(".history .state").GetByText("deploying").WaitForAsync();
        Assert.Empty(await Browser.InspectAsync("release-waits"));
        await OpenTabAsync("variables");
        await Page.GetByLabel("Name of the secret").FillAsync("API_KEY");
        await Page.GetByLabel("Value of the secret").FillAsync("first");
        await Button("Give secret").ClickAsync();
        await Dialog.GetByText("This change is deployed together with it").WaitForAsync();
        await Browser.OpenAsync("");
        await Browser.RowAsync("shop", "revision 2 by ana, deploying");
    }

    [Fact]
    public async Task A_pasted_env_file_breaks_the_stack_which_says_why_and_is_rolled_back()
    {
        await PasteAsync();

        await OpenTabAsync("variables");
        await Page.GetByText("Paste a .env file").ClickAsync();
        await Page.GetByLabel("Lines of NAME=value").FillAsync("MODE=test\nOTHER='a b'");
        await Button("Import").ClickAsync();
        await Dialog.Locator(".plan").GetByText("gets new containers").WaitForAsync();
        await ConfirmAsync();
        await Button("Show OTHER").ClickAsync();
        await Page.GetByText("a b", new() { Exact = true }).WaitForAsync();

        await Browser.OpenAsync("");
        await Page.Locator(".problems").GetByText("service shop_web").First.ClickAsync();
        await Page.GetByText("MODE must be live").First.WaitForAsync();
        await Browser.OpenAsync("stacks/shop?tab=releases");
        await Button("Roll back to this").ClickAsync();
        await ConfirmAsync();

        await Page.GetByText("Rollback to revision 1").WaitForAsync();
        await State("running").WaitForAsync();
        await OpenTabAsync("variables");
        await Button("Show MODE").WaitForAsync();
    }

    [Fact]
    public async Task A_token_and_a_colleague_get_this_stack_only()
    {
        using var dns = await StartDnsAsync();
        await Server.DeployAndWaitAsync("shop", Orders, Ct);
        await Server.DeployAndWaitAsync("other", "services: {app: {image: 'busybox:1.36', deploy: {replicas: 0}}}", Ct);

        await Browser.OpenAsync("stacks/shop?tab=settings");
        await Button("Create a token").ClickAsync();
        await Page.GetByText("it is shown only once").WaitForAsync();
        Assert.Contains("deployer:shop", await Server.RunScriptAsync("gantry token ls", Ct), StringComparison.Ordinal);
        await Page.GetByLabel("User name").FillAsync("ben");
        await Page.GetByLabel("New password").FillAsync(Password);
        await Page.GetByLabel("The same again").FillAsync(Password);
        await Button("Create").ClickAsync();
        await ConfirmAsync();
        await Browser.OutcomeAsync("Create user ben");

        await Button("Log out").ClickAsync();
        await Heading("Log in to Gantry").WaitForAsync();
        var loaded = await Page.EvaluateAsync<string>(
            "performance.getEntriesByType('resource').map(file => file.name).join()"
        );
        Assert.DoesNotContain("_framework", loaded, StringComparison.Ordinal);
        await LogInAsync("ben", Password);
        await Browser.RowAsync("shop", "revision 1");
        Assert.Equal(["shop"], await Page.Locator("td a.name").AllInnerTextsAsync());
        await Browser.OpenAsync("stacks/shop?tab=domains");
        await Browser.RowAsync("shop.example.com", "no record");
        await OpenTabAsync("data");
        await Page.Locator("td[data-label=Size]").Filter(new() { HasTextRegex = new(@"^\d") }).WaitForAsync();
        await OpenTabAsync("variables");
        await Page.GetByLabel("Name of the secret").FillAsync("key");
        await Page.GetByLabel("Value of the secret").FillAsync("his");
        await Page.GetByLabel("The service gets it as").SelectOptionAsync("file");
        await Button("Give secret").ClickAsync();
        await ConfirmAsync();
        await WaitForOutputAsync("his", "shop_db", "cat", "/run/secrets/key");
    }

    /// <summary>Answers on the server's machine in place of its name server, which a lab cannot reach.</summary>
    private async Task<BackgroundProgram> StartDnsAsync(params string[] records)
    {
        var network = Cluster.ServerMachine.Network;
        await network.RunAsync(
            Ct,
            "sh",
            "-ec",
            "ip address add $(awk '/^nameserver/ { print $2; exit }' /etc/resolv.conf)/32 dev lo"
        );
        var dns = new BackgroundProgram([
            .. network.EnterNetwork,
            "dnsmasq",
            "--no-daemon",
            "--conf-file=/dev/null",
            "--no-resolv",
            "--no-hosts",
            "--bind-interfaces",
            "--interface=lo",
            "--address=/#/",
            .. records,
        ]);
        await dns.WaitForOutputAsync("started", Ct);
        return dns;
    }

    private async Task PasteAsync()
    {
        await Page.GetByRole(AriaRole.Link, new() { Name = "Deploy a stack" }).ClickAsync();
        await Page.GetByLabel("Compose file").FillAsync(Pasted);
        await Page.GetByLabel("Name of the stack").FillAsync("shop");
        await Browser.DeployButton(2).ClickAsync();
        await State("succeeded").WaitForAsync();
        await Browser.OpenAsync("stacks/shop");
    }

    private Task<TimeSpan> WaitForOutputAsync(string expected, params string[] command) =>
        Eventually.HoldsAsync(
            async ct => (await Cluster.RunGantryAsync(ct, ["exec", .. command])).Output == expected,
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync($"{string.Join(' ', command)} prints {expected}"),
            Ct
        );
}
