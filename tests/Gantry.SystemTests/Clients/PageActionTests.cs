using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Tests in a real browser that the buttons of the web UI take effect and that the page updates without a reload.
/// </summary>
public sealed class PageActionTests
{
    /// <summary>The password of the first user.</summary>
    private const string Password = "correct horse battery";

    private const string Shop = """
        services:
          web:
            image: busybox:1.36
            init: true
            command: [sh, -ec, "httpd -p 8080; while :; do echo 'GET /products 200'; echo 'WARN slow query'; sleep 1; done"]
            deploy: {update_config: {monitor: 1s, failure_action: pause}}
            x-gantry: {ingress: {host: shop.example.com, port: 8080}}
          db:
            image: busybox:1.36
            init: true
            command: [sh, -ec, "head -c 3000000 /dev/zero > /data/file; echo ERROR no backup; echo DEBUG cache is cold; echo ready for orders; exec sleep 100000"]
            environment: {VERSION: v1}
            volumes: ["data:/data"]
            x-gantry: {release: {strategy: canary, steps: [{percent: 50}, {percent: 100, pause: 10m}]}}
          report:
            image: busybox:1.36
            init: true
            command: sleep 100000
            x-gantry: {cron: {schedule: "0 3 * * *"}}
        volumes: {data: {}}
        """;

    private readonly List<string> _problems = [];
    private LabCluster _cluster = null!;
    private PageBrowser _browser = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private ServerProcess Server => _cluster.Server;

    private IPage Page => _browser.Page;

    private ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    [Fact]
    public async Task Each_button_performs_its_action()
    {
        await using var cluster = _cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = _browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);

        // Simulate a failed download, which happens when the network interfaces of the browser's machine change.
        await browser.Page.RouteAsync("**/gantry.js", lost => lost.AbortAsync(), new() { Times = 1 });
        await browser.CollectCommandsAsync();
        await browser.VisitAsync(Server, Ct);
        await browser.CreateUserAsync();

        // Slow cluster operations run while other pages are tested.
        await Server.Api.DeployAsync("shop", Shop, Ct);
        await UseTokensAndUsersAsync();
        await UseConfigsAsync();
        await UseBackupsAsync();
        await UseJobsAsync();
        await UseLogsAsync();
        var release = (
            await Server.Api.DeployAsync("shop", Shop.Replace("v1", "v2", StringComparison.Ordinal), Ct)
        ).DeploymentId;
        await UseNodesAsync();
        await SteerReleaseAsync($"{release}");
        await UseHistoryAndEditorAsync();
        await UseOtherRolesAsync();
        await ReplaceTasksAsync();
        await RollBackFromOverviewAsync();
        await RemoveStackAndVolumeAsync();
        await UseStandaloneObjectsAsync();
        await RemoveRegistryImageAsync();
        await UseNotificationsAsync();
        await UseAuditAsync();
        await UseProvisioningAsync();
        Assert.False(await Page.GetByText("This page has stopped working").IsVisibleAsync());
        await ChangePasswordAsync();
        Assert.True(browser.Errors.Count == 0, string.Join("\n", browser.Errors));
        Assert.Superset(
            new HashSet<string>
            {
                "gantry user password",
                "gantry user create ben --role deployer",
                "gantry node update --label-rm zone m1",
                $"gantry deployment abort {release}",
                "gantry certificate rm bought",
                "gantry config set motd FILE",
            },
            browser.Commands.Keys.ToHashSet()
        );
        _problems.AddRange(browser.CommandProblems);
        Assert.True(_problems.Count == 0, string.Join("\n", _problems));
    }

    private async Task UseTokensAndUsersAsync()
    {
        await _browser.OpenAsync("settings");
        await _browser.FactAsync("Role", "admin");
        await Button("dark").ClickAsync();
        await Page.WaitForFunctionAsync(
            "() => getComputedStyle(document.documentElement).getPropertyValue('--mud-native-html-color-scheme').trim() === 'dark'"
        );
        await Button("system").ClickAsync();

        await _browser.OpenAsync("settings?tab=tokens");
        await Page.GetByLabel("Purpose of the token").FillAsync("ci");
        await Button("Create").ClickAsync();
        var token = await Page.Locator(".output").InnerTextAsync();
        Assert.Equal(200, await StatusAsync(token));
        await Button("Revoke ci").ClickAsync();
        await ConfirmAsync("Revoke");
        await Page.GetByText("it is shown only once").WaitForAsync(new() { State = WaitForSelectorState.Hidden });
        Assert.Equal(401, await StatusAsync(token));

        await _browser.OpenAsync("settings?tab=users");
        await Page.GetByLabel("User name").FillAsync("gil@example.test");
        await Page.GetByLabel("Invite by email address").CheckAsync();
        await Button("Create").ClickAsync();
        await Page.GetByText("invited", new() { Exact = true }).WaitForAsync();
        await Button("Remove gil@example.test").ClickAsync();
        await ConfirmAsync("Remove");
        await GoneAsync(Cell("deployer"));
        await Page.GetByLabel("Invite by email address").UncheckAsync();
        await Page.GetByLabel("User name").FillAsync("ben");
        await Page.GetByLabel("Password").FillAsync(Password);
        await Button("Create").ClickAsync();
        await Cell("deployer").WaitForAsync();
        await Button("Change ben").ClickAsync();
        await Page.GetByLabel("Roles").FillAsync("deployer:shop");
        await Page.GetByLabel("Allow rules").FillAsync("cap_add=NET_ADMIN");
        _problems.AddRange(await _browser.InspectAsync("change-user"));
        await Button("Save").ClickAsync();
        await Cell("deployer:shop may deploy cap_add=NET_ADMIN").WaitForAsync();
        await Button("Remove ben").ClickAsync();
        await ConfirmAsync("Remove");
        await GoneAsync(Cell("ben"));

        Task<int> StatusAsync(string bearer) =>
            Page.EvaluateAsync<int>(
                "token => fetch('v1/me', { credentials: 'omit', headers: { Authorization: `Bearer ${token}` } }).then(answer => answer.status)",
                bearer
            );
    }

    private async Task UseConfigsAsync()
    {
        // Input entered for a secret is not saved as a config.
        await _browser.OpenAsync("secrets");
        await Button("New secret").ClickAsync();
        await Page.GetByRole(AriaRole.Link, new() { Name = "configs", Exact = true }).ClickAsync();
        await GoneAsync(Button("Save"));

        await Button("New config").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("motd");
        await SaveAsync("first");
        await Button("Change motd").ClickAsync();
        Assert.Equal("first", await Page.GetByLabel("Value").InputValueAsync());
        _problems.AddRange(await _browser.InspectAsync("change-config"));
        await SaveAsync("second");
        await Cell("2").WaitForAsync();
        await Button("motd").ClickAsync();
        await Heading("Versions of motd").And(Page.Locator(":focus")).WaitForAsync();
        await Button("Use again").ClickAsync();
        await Page.GetByText("restored from version 1").WaitForAsync();

        await Button("Remove motd").ClickAsync();
        Assert.True(await Dialog.GetByRole(AriaRole.Button, new() { Name = "Remove" }).IsDisabledAsync());
        await ConfirmAsync("Remove", input: "motd");
        await Page.GetByText("No config yet").WaitForAsync();
        await GoneAsync(Heading("Versions of motd"));

        async Task SaveAsync(string value)
        {
            await Page.GetByLabel("Value").FillAsync(value);
            await Button("Save").ClickAsync();
            await GoneAsync(Button("Save"));
        }
    }

    private async Task UseBackupsAsync()
    {
        await _browser.OpenAsync("backups");
        await Button("Show recovery key").ClickAsync();
        await Page.GetByText("gantry-recovery-1-").WaitForAsync();
        await Button("Back up now: cluster").ClickAsync();
        await GoneAsync(Cell("none yet"));
        _problems.AddRange(await _browser.InspectAsync("recovery-key"));
        await _browser.OpenAsync("");
        await Page.GetByText("Last good backup").Locator("time").WaitForAsync();
        await Page.GetByText("Data without a backup").WaitForAsync();
    }

    private async Task UseJobsAsync()
    {
        await _browser.OpenAsync("jobs?job=shop_report");
        await Button("Run now: shop_report").ClickAsync();
        await Button("Cancel").ClickAsync();
        await ConfirmAsync("Cancel the run");
        await Page.GetByText("Cancelled by ana").First.WaitForAsync();
        await Button("suspend shop_report").ClickAsync();
        await Cell("suspended").WaitForAsync();
        await Button("resume shop_report").ClickAsync();
        await GoneAsync(Cell("suspended"));
    }

    private async Task UseLogsAsync()
    {
        await _browser.OpenAsync("logs?service=shop_web");
        var lines = Page.Locator(".log-line");
        await lines.GetByText("GET /products").First.WaitForAsync();
        await Page.GetByLabel("Search in these lines").FillAsync("slow");
        await GoneAsync(lines.GetByText("GET /products").First);
        await Button("Pause").ClickAsync();
        var (paused, written) = (await Page.GetByText("Paused at").InnerTextAsync(), await WrittenAsync(Ct));
        await Server.WaitUntilAsync(
            async token => await WrittenAsync(token) > written + 3,
            Eventually.WaitTimeout,
            "more lines are written",
            Ct
        );
        Assert.Equal(paused, await Page.GetByText("Paused at").InnerTextAsync());
        var download = await Page.RunAndWaitForDownloadAsync(() => Button("Download").ClickAsync());
        Assert.Equal("shop_web.log", download.SuggestedFilename);
        Assert.All(await File.ReadAllLinesAsync(await download.PathAsync(), Ct), line =>
            Assert.EndsWith("WARN slow query", line, StringComparison.Ordinal)
        );

        // Selecting another service shows its logs, even if the view was paused.
        await Page.GetByLabel("Search in these lines").FillAsync("");
        await Page.GetByRole(AriaRole.Link, new() { Name = "shop_db" }).ClickAsync();
        await lines.GetByText("ready for orders").WaitForAsync();
        await Page.Locator(".log-error").GetByText("no backup").WaitForAsync();
        await Page.Locator(".log-debug").GetByText("cache is cold").WaitForAsync();

        async Task<int> WrittenAsync(CancellationToken ct) =>
            (await Server.Api.GetTextAsync(ServiceApi.ReadLogs.Bind("shop_web"), ct)).Count(c => c == '\n');
    }

    private async Task UseNodesAsync()
    {
        await _browser.OpenAsync("nodes");
        await Button("Add a node").ClickAsync();
        await Page.GetByText(
                $"gantry worker --join https://{_cluster.ServerMachine.Address}:4000 --token gantry-join-1-"
            )
            .WaitForAsync();
        await Button("Copy").ClickAsync();
        await Button("Copied").WaitForAsync();
        await _browser.OpenAsync("nodes/m1");
        await Page.GetByLabel("New label").FillAsync("zone=east");
        await Button("Add label").ClickAsync();
        await Button("Remove label zone").ClickAsync();
        await GoneAsync(Button("Remove label zone"));
        await Button("Cordon").ClickAsync();
        await State("paused").WaitForAsync();
        await Button("Uncordon").ClickAsync();
        await State("ready").WaitForAsync();

        await _browser.OpenAsync("ingress");
        await Button("pause shop.example.com/").ClickAsync();
        await Button("resume shop.example.com/").ClickAsync();
        await Cell("active").WaitForAsync();
        var (certificate, key) = SecureClient.SelfSigned("shop.example.com");
        await Button("Store a certificate").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("bought");
        await Page.GetByLabel("Certificate and intermediates").FillAsync(certificate);
        await Page.GetByLabel("Private key").FillAsync(key);
        _problems.AddRange(await _browser.InspectAsync("store-certificate"));
        await Button("Save").ClickAsync();
        await Cell("valid").WaitForAsync();
        await Button("Inspect bought").ClickAsync();
        await Page.Locator(".output:focus")
            .Filter(new() { HasText = "shop.example.com", HasNotText = "PRIVATE KEY" })
            .WaitForAsync();
        await Button("Remove bought").ClickAsync();
        await ConfirmAsync("Remove");
        await GoneAsync(Cell("valid"));
        await _browser.OpenAsync("networks");
        await Button("Check").ClickAsync();
        await Page.GetByText("lead where they should, on every node").WaitForAsync();
        await Button("New network").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("backend");
        await Button("Create").ClickAsync();
        await Button("Remove backend").ClickAsync();
        await GoneAsync(Button("Remove backend"));
    }

    /// <summary>A canary on one task: it waits to be promoted, and then for ten minutes.</summary>
    private async Task SteerReleaseAsync(string deployment)
    {
        await _browser.OpenAsync($"deployments/{deployment}");
        await Button("Promote").WaitForAsync();
        Assert.Equal(0, await Button("Resume").CountAsync());

        // The phases of a task are shown only until its deployment ends, and this one waits.
        await Page.Locator(".task-line")
            .Filter(new() { HasText = "ready after" })
            .Locator(".step-done")
            .GetByText("healthy")
            .First.WaitForAsync();
        _problems.AddRange(await _browser.InspectAsync("rollout"));
        await Button("Promote").ClickAsync();
        await Page.GetByText("canary at 100 %, continues after 600 s").WaitForAsync();
        await Button("Promote").WaitForAsync();
        await Button("Pause").ClickAsync();
        await Button("Resume").ClickAsync();
        await Button("Pause").WaitForAsync();
        await Button("Abort and roll back").ClickAsync();
        await State("failed").WaitForAsync();
        await Page.GetByText("ana aborted the update").First.WaitForAsync();
        await Page.GetByText("Tasks when it finished").WaitForAsync();
    }

    private async Task UseHistoryAndEditorAsync()
    {
        await _browser.OpenAsync("stacks/shop?tab=history");
        await Revision(2).GetByRole(AriaRole.Button, new() { Name = "What changed" }).ClickAsync();
        await Page.GetByText("service db: environment: ~VERSION").WaitForAsync();
        await Revision(1).GetByRole(AriaRole.Button, new() { Name = "Roll back to this" }).ClickAsync();
        await Revision(3).GetByText("current").WaitForAsync();

        await _browser.OpenAsync("deploy/shop");
        var file = Page.GetByLabel("Compose file");
        await Page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        await file.FillAsync(Shop.Replace("v1", "v3", StringComparison.Ordinal));
        await Button("Deploy 1 change").WaitForAsync();
        await Button("Reset to what is deployed").ClickAsync();
        await Page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        Assert.Equal(Shop, await file.InputValueAsync());
        var saved = await Page.RunAndWaitForDownloadAsync(() => Button("Save as file").ClickAsync());
        Assert.Equal(Shop, await File.ReadAllTextAsync(await saved.PathAsync(), Ct));
        await file.FillAsync(Shop.Replace("0 3 * * *", "0 4 * * *", StringComparison.Ordinal));
        await Button("Deploy 1 change").ClickAsync();
        await Button("Roll back to revision 3").ClickAsync();
        await _browser.OpenAsync("stacks/shop?tab=history");
        await Revision(5).GetByText("current").WaitForAsync();
        await Page.RunAndWaitForRequestAsync(
            () => Revision(3).GetByRole(AriaRole.Button, new() { Name = "Roll back and run its jobs" }).ClickAsync(),
            request => request.Url.EndsWith("runJobs=true", StringComparison.Ordinal)
        );
        await Revision(6).GetByText("current").WaitForAsync();
        await _browser.OpenAsync("deploy");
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

        ILocator Revision(int number) =>
            Page.Locator(".history li").Filter(new() { Has = Heading($"Revision {number}") });
    }

    private async Task UseOtherRolesAsync()
    {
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
        foreach (var path in (string[])["nodes", "nodes/m1", "map"])
        {
            await _browser.OpenAsync(path);
            await Page.Locator("h1").Filter(new() { HasText = path.Split('/')[^1] }).WaitForAsync();
            await Page.GetByText("You may see single stacks").WaitForAsync();
        }

        await _browser.OpenAsync("ingress");
        await Button("pause shop.example.com/").ClickAsync();
        Assert.Equal(0, await Button("Store a certificate").CountAsync());
        Assert.Equal(
            ["Stacks", "Activity", "Network", "Data", "Settings"],
            await Page.Locator(".rail-link > span:not(.badge)").AllInnerTextsAsync()
        );
        await Button("resume shop.example.com/").ClickAsync();
        await Cell("active").WaitForAsync();
        Assert.False(await Page.GetByText("This page is incomplete").IsVisibleAsync());
        await Page.RouteAsync("**/v1/networks?watch=true", route => route.FulfillAsync(new() { Status = 503 }));
        await _browser.OpenAsync("networks");
        await Page.GetByText("This page is incomplete: The server returned status 503.").WaitForAsync();
        await _browser.OpenAsync("settings?tab=users");
        await _browser.FactAsync("Role", "deployer in shop");
        await GoneAsync(Page.GetByText("This page is incomplete"));
        await Page.GetByLabel("Current password").FillAsync("not her password");
        await Page.GetByLabel("New password").FillAsync("another horse battery");
        await Button("Change password").ClickAsync();
        await Page.Locator(".mud-snackbar").GetByText("Wrong current password").WaitForAsync();

        // Changing the user's role ends her session. A viewer sees a volume, but not its content.
        await _browser.OpenAsync("volumes");
        var download = Page.GetByRole(AriaRole.Link, new() { Name = "Download" });
        await download.WaitForAsync();
        (await command.RunAsync(Ct, "user", "update", "dora", "--role", "viewer:shop")).ExpectSuccess();
        await LogInAsync("dora", Password);
        await Page.Locator(".who").WaitForAsync();
        await _browser.OpenAsync("volumes");
        await Button("Inspect shop_data").WaitForAsync();
        Assert.Equal(0, await download.CountAsync());

        // Removing the user logs her out.
        (await command.RunAsync(Ct, "user", "rm", "dora")).ExpectSuccess();
        await LogInAsync("ana", Password);
        await Heading("Volumes").WaitForAsync();
    }

    private async Task LogInAsync(string user, string password)
    {
        await Heading("Log in to Gantry").WaitForAsync();
        await Page.GetByLabel("User name").FillAsync(user);
        await Page.GetByLabel("Password").FillAsync(password);
        await Button("Log in").ClickAsync();
    }

    private async Task ReplaceTasksAsync()
    {
        // The page of a task shows how it ended, even after the task was replaced.
        await _browser.OpenAsync("services/shop_web");
        var task = await Page.GetByRole(AriaRole.Link, new() { Name = "shop_web.1" }).GetAttributeAsync("href");
        await Button("Restart").ClickAsync();
        await _browser.OpenAsync(task ?? "");
        await State("shutdown").WaitForAsync();

        await _browser.OpenAsync("services/shop_web?tab=settings");
        await Page.GetByLabel("New image").FillAsync("127.0.0.1:1/nobody-listens:1");
        await Button("Update image").ClickAsync();
        await Heading("Changed since the deploy").WaitForAsync();
        await _browser.OpenAsync("services/shop_web");
        await Heading("Why shop_web is").WaitForAsync();
        await Page.GetByText("could not pull image").First.WaitForAsync();
        await Button("Roll back").ClickAsync();
        await State("running").WaitForAsync();

        await _browser.OpenAsync("services/shop_db");
        await Page.GetByRole(AriaRole.Link, new() { Name = "shop_db.1" }).First.ClickAsync();
        await Heading("Why shop_db.1 is running").WaitForAsync();
        await Button("Stop").ClickAsync();
        await ConfirmAsync("Stop");
        await State("shutdown").WaitForAsync();
    }

    private async Task UseStandaloneObjectsAsync()
    {
        await _browser.OpenAsync("volumes");
        await Button("New volume").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("uploads");
        await Button("Create").ClickAsync();
        await Button("Remove uploads").WaitForAsync();
        Assert.Equal(0, await Page.GetByRole(AriaRole.Link, new() { Name = "Download" }).CountAsync());

        var gantry = new GantryCommand(Server.Folder) { ["GANTRY_HOST"] = $"unix://{Server.SocketPath}" };
        (
            await gantry.RunScriptAsync("gantry service create --name alone --replicas 0 busybox:1.36", Ct)
        ).ExpectSuccess();
        await _browser.OpenAsync("ingress");
        await Button("New route").ClickAsync();
        await Page.GetByLabel("Host and path").FillAsync("alone.test/api");
        await Page.GetByLabel("Service", new() { Exact = true }).FillAsync("alone");
        await Button("Save route").ClickAsync();
        await GoneAsync(Button("Save route"));
        await Button("Edit alone.test/api").ClickAsync();
        await Page.GetByLabel("TLS: off").FillAsync("internal");
        await Button("Save route").ClickAsync();
        await _browser.RowAsync("alone.test/api", "internal");
        await Button("Remove alone.test/api").ClickAsync();
        await ConfirmAsync("Remove");
        await GoneAsync(Button("Remove alone.test/api"));
    }

    private async Task RemoveRegistryImageAsync()
    {
        const string Image = "gantry.internal/shop/web:1";
        await _browser.OpenAsync("images");
        var gantry = new GantryCommand(Server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{Server.SocketPath}",
            ["DOCKER_HOST"] = $"unix://{_cluster.ServerMachine.Engine.SocketPath}",
        };
        (
            await gantry.RunScriptAsync($"docker tag busybox:1.36 {Image}; gantry image push {Image}", Ct)
        ).ExpectSuccess();
        await _browser.RowAsync(Image, "registry");
        await Button($"Remove {Image}").ClickAsync();
        await ConfirmAsync("Remove image");
        await GoneAsync(Button($"Remove {Image}"));
    }

    private async Task UseProvisioningAsync()
    {
        var gantry = new GantryCommand(Server.Folder) { ["GANTRY_HOST"] = $"unix://{Server.SocketPath}" };
        (await gantry.RunScriptAsync("gantry volume create outside --shared --node m1 --folder /", Ct)).Expect(
            ExitCode.Error
        );
        await _browser.OpenAsync("provisioning");
        await _browser.RowAsync("outside", "--shared-dir");
        await Button("Repair outside").ClickAsync();
        // The backup was operation 1.
        await Button("Retry operation 3").ClickAsync();
        await Page.GetByText("Operation 3 is queued again.").WaitForAsync();
        await Button("Remove outside").ClickAsync();
        await ConfirmAsync("Remove", "outside");
        await GoneAsync(Button("Remove outside"));
    }

    private async Task UseAuditAsync()
    {
        await _browser.OpenAsync("audit");
        await Page.GetByLabel("Type", new() { Exact = true }).FillAsync("notification.removed");
        await Button("Search").ClickAsync();
        await GoneAsync(Page.GetByText("notification.added"));
        await _browser.RowAsync("notification.removed", "ops");
        await Button("Verify").ClickAsync();
        await Page.GetByText("events are unchanged").WaitForAsync();
    }

    private async Task UseNotificationsAsync()
    {
        await _browser.OpenAsync("notifications");
        await Button("New channel").ClickAsync();
        await Page.GetByLabel("Name", new() { Exact = true }).FillAsync("ops");
        await Page.GetByLabel("URL", new() { Exact = true }).FillAsync("http://127.0.0.1:1/hook");
        await Button("Add channel").ClickAsync();
        await Page.GetByText("whsec_").WaitForAsync();
        await Button("Test ops").ClickAsync();
        await _browser.RowAsync("ops", "Cannot send to 127.0.0.1:1");
        await Button("Silence all for an hour").ClickAsync();
        await Button("End the silence of all").ClickAsync();
        await GoneAsync(Button("End the silence of all"));
        await Button("Remove ops").ClickAsync();
        await ConfirmAsync("Remove");
        await GoneAsync(Button("Remove ops"));
    }

    private async Task RollBackFromOverviewAsync()
    {
        const string Working =
            "services: {app: {image: 'busybox:1.36', init: true, command: sleep 100000, deploy: {update_config: {monitor: 1s, order: stop-first, failure_action: continue}}}}";
        await Server.DeployAndWaitAsync("crashing", Working, Ct);
        await Server.Api.DeployAsync("crashing", Working.Replace("100000", "no-number", StringComparison.Ordinal), Ct);

        await _browser.OpenAsync("");
        var reason = Page.Locator(".problems li").Filter(new() { HasText = "crashing / app" });
        await reason.GetByText("The task was restarted").WaitForAsync();
        Assert.Equal(
            ["crashing / app", "Explain", "Logs"],
            await reason.GetByRole(AriaRole.Link).AllTextContentsAsync()
        );
        await _browser.OpenAsync("services/crashing_app");
        await Page.Locator("td[data-label=Restarts]")
            .Filter(new() { HasTextRegex = new("^[1-9]") })
            .First.WaitForAsync();
        await _browser.OpenAsync("");
        await Button("Roll back").ClickAsync();

        await Server.WaitUntilAsync(
            token => Server.IsInServiceAsync("crashing", token),
            Eventually.WaitTimeout,
            "the version before runs",
            Ct
        );
        (await _cluster.RunGantryAsync(Ct, "stack", "rm", "crashing", "--yes")).ExpectSuccess();
    }

    private async Task RemoveStackAndVolumeAsync()
    {
        await _browser.OpenAsync("volumes");
        await Page.GetByTitle("In use by shop_db.").WaitForAsync();
        Assert.True(await Button("Remove shop_data").IsDisabledAsync());
        await Button("Measure sizes").ClickAsync();
        await Cell("2.86MiB").WaitForAsync();

        await _browser.OpenAsync("stacks/shop");
        var requested = await Page.RunAndWaitForResponseAsync(
            () => Button("Get newest images").ClickAsync(),
            "**/v1/stacks/shop/redeploy"
        );
        Assert.True(requested.Ok);
        await Button("One replica of web less").ClickAsync();
        await Dialog.GetByText("Stop the last replica of shop_web?").WaitForAsync();
        await ConfirmAsync("Cancel");
        await Page.GetByRole(AriaRole.Link, new() { Name = "settings", Exact = true }).ClickAsync();
        await Button("Stop").ClickAsync();
        await ConfirmAsync("Stop");
        await State("stopped").WaitForAsync();
        await Button("Start").ClickAsync();
        await State("running").WaitForAsync();
        await Button("Remove").ClickAsync();
        await Dialog.GetByText("2 tasks will be stopped").WaitForAsync();
        await Dialog.GetByText("Its volumes and their data are not removed: shop_data.").WaitForAsync();
        await ConfirmAsync("Remove");
        await Page.GetByText("There is no stack of this name").WaitForAsync();

        await _browser.OpenAsync("volumes");
        await Page.GetByText("left over from a removed stack").WaitForAsync();
        var download = await Page.RunAndWaitForDownloadAsync(() =>
            Page.GetByRole(AriaRole.Link, new() { Name = "Download" }).ClickAsync()
        );
        Assert.Equal("shop_data.tar", download.SuggestedFilename);
        Assert.True(new FileInfo(await download.PathAsync()).Length > 3_000_000);
        await Button("Remove shop_data").ClickAsync();
        await ConfirmAsync("Remove volume and data", input: "shop_data");
        await Page.GetByText("No volume yet").WaitForAsync();
        Assert.Empty(await Server.Cluster.GetContainersAsync(Ct));
    }

    private async Task ChangePasswordAsync()
    {
        await _browser.OpenAsync("settings");
        await Page.GetByLabel("Current password").FillAsync(Password);
        await Page.GetByLabel("New password").FillAsync("another horse battery");
        await Button("Change password").ClickAsync();
        await LogInAsync("ana", "another horse battery");
        await Heading("Settings").WaitForAsync();
    }

    private ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    private ILocator Heading(string name) => Page.GetByRole(AriaRole.Heading, new() { Name = name });

    private ILocator Cell(string name) => Page.GetByRole(AriaRole.Cell, new() { Name = name, Exact = true });

    private ILocator State(string name) => Page.Locator("header.head .state").GetByText(name, new() { Exact = true });

    private static Task GoneAsync(ILocator part) => part.WaitForAsync(new() { State = WaitForSelectorState.Hidden });

    /// <param name="input">The confirmation text that is required before data is deleted.</param>
    private async Task ConfirmAsync(string verb, string? input = null)
    {
        if (input is not null)
            await Dialog.GetByRole(AriaRole.Textbox).FillAsync(input);
        await Dialog.GetByRole(AriaRole.Button, new() { Name = verb, Exact = true }).ClickAsync();
    }
}
