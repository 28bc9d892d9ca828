using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>The web UI in a real browser, used as a person does, on three machines.</summary>
public sealed class PageTests
{
    private const string Shop = """
        services:
          web:
            image: busybox:1.36
            init: true
            command: [sh, -ec, "httpd -p 8080; while :; do echo 'GET /products 200'; echo 'WARN slow query'; sleep 1; done"]
            ports: ["8080:8080"]
            deploy: {replicas: 3, update_config: {monitor: 2s}}
            x-gantry: {ingress: {host: shop.example.com, port: 8080, tls: off}}
          cache:
            image: busybox:1.36
            init: true
            command: sleep 100000
            deploy: {replicas: 2}
          db:
            image: busybox:1.36
            init: true
            command: sleep 100000
            stop_grace_period: 10m
            volumes: ["data:/data"]
          report:
            image: busybox:1.36
            command: date
            x-gantry: {cron: {schedule: "0 3 * * *"}}
        volumes: {data: {}}
        """;

    private static readonly string[] Lists =
    [
        "",
        "services",
        "deployments",
        "jobs",
        "logs",
        "nodes",
        "map",
        "ingress",
        "networks",
        "volumes",
        "provisioning",
        "backups",
        "managers",
        "secrets",
        "secrets?tab=configs",
        "images",
        "events",
        "activity",
        "notifications",
        "monitoring",
        "audit",
        "settings",
        "settings?tab=tokens",
        "settings?tab=users",
        "deploy",
        "follow",
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_user_deploys_diagnoses_failures_and_manages_the_cluster_from_the_web_UI()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        List<string> problems = [];

        await browser.CollectCommandsAsync();
        await browser.VisitAsync(cluster.Server, Ct);
        problems.AddRange(await browser.InspectAsync("login"));
        await browser.CreateUserAsync();
        await page.GetByText("Nothing runs here yet").WaitForAsync();
        await InspectPagesAsync("empty", Lists);
        await ReadEmptyPagesAsync(browser);

        // Create a secret, and enter an invalid compose file.
        await browser.OpenAsync("secrets");
        await Button("New secret").ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("api_key");
        await page.GetByRole(AriaRole.Textbox, new() { Name = "Value" }).FillAsync("first");
        await Button("Save").ClickAsync();
        await page.GetByRole(AriaRole.Cell, new() { Name = "api_key", Exact = true }).WaitForAsync();
        await browser.OpenAsync("deploy");
        await page.GetByLabel("Name of the stack").FillAsync("shop");
        await page.GetByLabel("Compose file").FillAsync(Shop.Replace("ports:", "prots:", StringComparison.Ordinal));
        await page.GetByText("Did you mean `ports`?").WaitForAsync();
        await page.Locator(".code-numbers .code-bad").WaitForAsync();
        await page.Locator(".yaml_key").GetByText("prots", new() { Exact = true }).WaitForAsync();
        await browser.SaveScreenshotAsync("mistake");
        Assert.True(await Button("Deploy shop").IsDisabledAsync());
        await page.GetByLabel("Compose file").FillAsync(Shop);
        await page.Locator(".plan-create")
            .Filter(new() { HasTextRegex = new(@"web is created\s*\(tasks: [0-9] on m[0-9]") })
            .WaitForAsync();
        await browser.DeployButton(4).ClickAsync();
        await Heading("shop revision 1").WaitForAsync();
        await State("succeeded").WaitForAsync();
        await Heading("Tasks when it finished").WaitForAsync();
        await page.Locator(".task-line").Filter(new() { HasText = "ready after" }).First.WaitForAsync();

        // A version that cannot work is rolled back, and the page says why.
        await browser.OpenAsync("deploy/shop");
        await page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        await Button("+ File").ClickAsync();
        await page.GetByLabel("Name of the new file").FillAsync("compose.override.yaml");
        await page.Keyboard.PressAsync("Enter");
        await page.GetByLabel("Compose file").FillAsync("services: {web: {deploy: {replicas: 7}}}");
        await browser.DeployButton(1).WaitForAsync();
        await page.Locator(".plan li").Filter(new() { HasText = "3 → 7" }).WaitForAsync();
        await browser.SaveScreenshotAsync("second-file");
        await Button("Remove compose.override.yaml").ClickAsync();
        await page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        await page.GetByLabel("Compose file")
            .FillAsync(Shop.Replace("while :", "echo 'DB_URL is not set'; exit 3; while :", StringComparison.Ordinal));
        await browser.DeployButton(1).ClickAsync();
        await State("failed").First.WaitForAsync();
        await page.GetByText("DB_URL is not set").First.WaitForAsync();
        problems.AddRange(await browser.InspectAsync("rolled-back"));
        await browser.OpenAsync("");
        var reason = page.Locator(".problems li").Filter(new() { HasText = "service shop_web" });
        await reason.GetByText("Exited with code 3").WaitForAsync();
        await browser.RowAsync("shop", "http://shop.example.com", "revision 2 by ana, failed");
        await browser.OpenAsync("nodes");
        foreach (var chart in (string[])["CPU", "Memory", "Network traffic", "Disk reads and writes"])
            await page.GetByRole(AriaRole.Img, new() { Name = $"{chart} over the last hour" }).WaitForAsync();

        // Every page says that something is wrong.
        await browser.OpenAsync("services/shop_web");
        await page.GetByRole(AriaRole.Img, new() { Name = "1 need attention" }).WaitForAsync();
        await Button("Scale shop_web to 4").ClickAsync();
        await page.Locator(".toast-command").GetByText("gantry service scale shop_web=4").WaitForAsync();
        await page.GetByText("4 / 4").WaitForAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "logs", Exact = true }).ClickAsync();
        foreach (var replica in (string[])["web.1", "web.4"])
            await page.Locator(".log-warn")
                .Filter(new() { HasText = $"{replica}WARN slow query" })
                .First.WaitForAsync();

        await ReadBusyPagesAsync(browser);
        await browser.OpenAsync("stacks/shop");
        await page.Locator("a[href='http://shop.example.com']").WaitForAsync();
        await browser.OpenAsync("map");
        await page.Locator(".map-task").Filter(new() { HasText = "shop_cache.1" }).HoverAsync();
        await page.Locator(".map-task[data-same]").Filter(new() { HasText = "shop_cache.2" }).WaitForAsync();

        // Search by name, then test keyboard input.
        await page.Keyboard.PressAsync("Meta+k");
        await page.GetByRole(AriaRole.Combobox).WaitForAsync();
        await page.Keyboard.PressAsync("Escape");
        await page.GetByRole(AriaRole.Dialog).WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await page.Keyboard.PressAsync("Control+k");
        foreach (
            var found in (string[])
                [
                    "api_key secret",
                    "m3 node",
                    "shop stack",
                    "shop_db service",
                    "shop.example.com/ route",
                    "busybox:1.36 image",
                    "Runs of shop_report job",
                    "ana user",
                    "shop revision 2 deployment",
                ]
        )
        {
            await page.GetByRole(AriaRole.Combobox).FillAsync(found);
            await page.GetByRole(AriaRole.Option, new() { Name = found }).First.WaitForAsync();
        }

        await page.GetByRole(AriaRole.Combobox).FillAsync("shop_d");
        await page.GetByRole(AriaRole.Option, new() { Name = "shop_data" }).WaitForAsync();
        await page.GetByRole(AriaRole.Option, new() { Name = "shop_default" }).WaitForAsync();
        problems.AddRange(await browser.InspectAsync("busy-search"));
        await page.GetByRole(AriaRole.Combobox).FillAsync("terminal web.1");
        await page.GetByRole(AriaRole.Option, new() { Name = "Terminal in shop_web.1" }).WaitForAsync();
        await page.Keyboard.PressAsync("Enter");
        await page.GetByText("Connected").WaitForAsync();
        await page.Keyboard.TypeAsync("echo $((6 * 7))\n");
        await page.Locator(".xterm-rows").GetByText("42", new() { Exact = true }).WaitForAsync();
        problems.AddRange(await browser.InspectAsync("busy-terminal"));
        await page.Keyboard.TypeAsync(
            "until [ $(stty size | cut -d' ' -f2) -lt 60 ]; do sleep 0.1; done; echo $((6 * 8))\n"
        );
        var window = page.ViewportSize!;
        await page.SetViewportSizeAsync(400, window.Height);
        await page.Locator(".xterm-rows").GetByText("48", new() { Exact = true }).WaitForAsync();
        await page.SetViewportSizeAsync(window.Width, window.Height);
        var task = new Uri(page.Url).AbsolutePath[1..];
        await browser.OpenAsync(task);
        problems.AddRange(await browser.InspectAsync("busy-task"));

        await browser.OpenAsync("secrets");
        await Button("Change api_key").ClickAsync();
        await page.GetByRole(AriaRole.Textbox, new() { Name = "Value" }).FillAsync("second");
        await Button("Save").ClickAsync();
        await page.GetByRole(AriaRole.Cell, new() { Name = "2", Exact = true }).WaitForAsync();

        // The volume moves to m2, and leaves a stale copy behind.
        if (
            (await cluster.RunGantryAsync(Ct, "service", "ps", "shop_db")).Output.Contains(
                " m2 ",
                StringComparison.Ordinal
            )
        )
            (await cluster.RunGantryAsync(Ct, "volume", "move", "shop_data", "--to", "m3")).ExpectSuccess();
        await browser.OpenAsync("volumes");
        await Button("Move shop_data").ClickAsync();
        await page.GetByLabel("To node").SelectOptionAsync("m2");
        await Button("Move").ClickAsync();
        await browser.ConfirmAsync();
        await page.GetByRole(AriaRole.Button, new() { NameRegex = new("^Delete the copy of shop_data on m[13]$") })
            .ClickAsync();
        await browser.ConfirmAsync("shop_data");
        await page.GetByText("stale copy on").WaitForAsync(new() { State = WaitForSelectorState.Detached });

        // A stopped process holds the drain until the page has shown it.
        var engine = cluster.Lab.Machines[1].Engine;
        var database = "";
        await Eventually.HoldsAsync(
            async ct => (database = (await engine.RunDockerAsync(ct, "ps", "-qf", "name=shop-db")).Trim()).Length > 0,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the database runs on m2"),
            Ct
        );
        await engine.RunDockerAsync(Ct, "exec", database, "killall", "-STOP", "sleep");
        await browser.OpenAsync("nodes/m2");
        await Button("Drain m2").ClickAsync();
        await page.GetByText("Draining m2 stops shop_db").WaitForAsync();
        problems.AddRange(await browser.InspectAsync("busy-dialog"));
        await browser.ConfirmAsync();
        await browser.Question.GetByText("--force").WaitForAsync();
        await browser.ConfirmAsync();
        await Heading("still to leave").WaitForAsync();
        await engine.RunDockerAsync(Ct, "kill", "--signal", "CONT", database);
        await State("drained").WaitForAsync();

        // The database has no ready task now, and the nightly report has never run.
        await browser.OpenAsync("services/shop_db");
        await State("down").First.WaitForAsync();
        await browser.OpenAsync("services/shop_report");
        await page.GetByText("No data yet").First.WaitForAsync();

        foreach (
            var (tab, text) in new[]
            {
                ("settings", "shop_default"),
                ("data", "shop_data"),
                ("domains", "shop.example.com"),
            }
        )
        {
            await browser.OpenAsync($"stacks/shop?tab={tab}");
            await page.Locator(".rows, tbody").GetByText(text).First.WaitForAsync();
        }

        await InspectPagesAsync(
            "busy",
            [
                .. Lists,
                "stacks/shop",
                "stacks/shop?tab=logs",
                "stacks/shop?tab=releases",
                "stacks/shop?tab=activity",
                "stacks/shop?tab=domains",
                "stacks/shop?tab=data",
                "stacks/shop?tab=settings",
                "map?by=cpu",
                "nowhere",
                "services/shop_web",
                "services/shop_web?tab=logs",
                "services/shop_web?tab=settings",
                "deploy/shop",
                "nodes/m1",
                "jobs?job=shop_report",
                "secrets?name=api_key",
            ]
        );

        // A node with the only copy of a volume's data is not removed.
        (await cluster.RunGantryAsync(Ct, "stack", "rm", "shop", "--volumes", "--yes")).ExpectSuccess();
        await Eventually.HoldsAsync(
            async ct => (await cluster.RunGantryAsync(ct, "node", "rm", "m2", "--dry-run")).ExitCode == 0,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("m2 holds nothing"),
            Ct
        );
        await browser.OpenAsync("nodes/m2");
        await Button("Remove m2").ClickAsync();
        await browser.ConfirmAsync();
        await browser.OutcomeAsync("Remove m2");
        Assert.DoesNotContain((await cluster.Server.Api.GetNodesAsync(Ct)).Items, n => n.Name == "m2");

        // A node that fails is the first thing that the overview says.
        await cluster.Workers[1].KillAsync(Ct);
        await browser.OpenAsync("");
        await page.Locator(".problems li:first-child")
            .GetByRole(AriaRole.Link, new() { Name = "node m3" })
            .WaitForAsync();

        await Button("Log out").ClickAsync();
        await Heading("Log in to Gantry").WaitForAsync();
        Assert.True(browser.Errors.Count == 0, string.Join("\n", browser.Errors));
        Assert.Contains("gantry node drain m2 --force", browser.Commands.Keys);
        problems.AddRange(browser.CommandProblems);
        Assert.True(problems.Count == 0, string.Join("\n", problems));

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        ILocator Heading(string name) => page.GetByRole(AriaRole.Heading, new() { Name = name });

        ILocator State(string name) => page.Locator(".head .state").GetByText(name, new() { Exact = true });

        async Task InspectPagesAsync(string prefix, IEnumerable<string> paths)
        {
            foreach (var path in paths)
            {
                await browser.OpenAsync(path);
                await page.Locator("h1").WaitForAsync();
                problems.AddRange(
                    await browser.InspectAsync(
                        $"{prefix}-{(path.Length == 0 ? "overview" : string.Join('-', path.Split('/', '?', '=')))}"
                    )
                );
            }
        }
    }

    private static async Task ReadEmptyPagesAsync(PageBrowser browser)
    {
        foreach (
            var (path, subject) in new[]
            {
                ("services", "service"),
                ("deployments", "deployment"),
                ("jobs", "job"),
                ("logs", "logs"),
                ("ingress", "route"),
                ("networks", "network"),
                ("volumes", "volume"),
                ("secrets", "secret"),
            }
        )
        {
            await browser.OpenAsync(path);
            await browser
                .Page.Locator(".empty")
                .Filter(new() { HasText = $"No {subject} yet" })
                .Locator(".hint code")
                .WaitForAsync();
        }
    }

    /// <summary>The stack has four replicas of web, and its second deploy has failed.</summary>
    private static async Task ReadBusyPagesAsync(PageBrowser browser)
    {
        var page = browser.Page;
        await browser.OpenAsync("services");
        await browser.RowAsync("shop_web", "4 / 4", "busybox:1.36", "8080");
        foreach (var first in (string[])["shop_cache", "shop_web"])
        {
            await page.GetByRole(AriaRole.Button, new() { Name = "Name", Exact = true }).ClickAsync();
            await page.Locator("tbody tr:first-child").GetByText(first).WaitForAsync();
        }

        await browser.OpenAsync("services?q=cache");
        await page.GetByText("1 of 4", new() { Exact = true }).WaitForAsync();
        await browser.OpenAsync("stacks/shop");
        await page.Locator(".service .tasks").GetByRole(AriaRole.Link, new() { Name = "shop_cache.2" }).ClickAsync();
        await page.GetByRole(AriaRole.Heading, new() { Name = "Why shop_cache.2 is running" }).WaitForAsync();
        await browser.FactAsync("Address in shop_default", @"10\.");
        await browser.OpenAsync("deployments");
        await browser.RowAsync("shop revision 2", "failed", "code 3", "by ana");
        foreach (
            var (path, name, cell, detail) in new[]
            {
                ("images", "busybox:1.36", "shop_web", "\"identity\": \"sha256:"),
                ("networks", "shop_default", "on m1", "\"driver\": \""),
                ("volumes", "shop_data", "shop_db", "\"stack\": \"shop\""),
                ("ingress", "shop.example.com/", "shop_web", "\"port\": 8080"),
            }
        )
        {
            await browser.OpenAsync(path);
            await browser.RowAsync(name, cell);
            await page.GetByRole(AriaRole.Button, new() { Name = $"Inspect {name}" }).First.ClickAsync();
            await page.Locator("dialog .output").Filter(new() { HasText = detail }).WaitForAsync();
            await page.Keyboard.PressAsync("Escape");
        }

        // A chart shows the value under the pointer, and otherwise the newest one.
        await page.Mouse.MoveAsync(0, 0);
        foreach (var path in (string[])["nodes", "stacks/shop", "services/shop_web", "nodes/m1"])
        {
            await browser.OpenAsync(path);
            await page.Locator("h1").Filter(new() { HasText = path.Split('_', '/')[^1] }).WaitForAsync();
            await page.Locator(".meter")
                .Filter(new() { HasTextRegex = new(@"Memory\s*[1-9][0-9.]*[KMG]iB") })
                .WaitForAsync();
        }

        await browser.FactAsync("Engine", @"Docker [0-9]+\.");
        await page.RunAndWaitForResponseAsync(
            () => page.GetByRole(AriaRole.Button, new() { Name = "24h" }).ClickAsync(),
            response => response.Ok && response.Url.EndsWith("/m1/usage?last=24h", StringComparison.Ordinal)
        );
        foreach (var (by, amount) in new[] { ("Memory", "[KM]iB"), ("CPU", " cores") })
        {
            await browser.OpenAsync("map");
            await page.GetByRole(AriaRole.Link, new() { Name = by, Exact = true }).ClickAsync();
            await page.Locator(".map-task")
                .Filter(new() { HasTextRegex = new($@"shop_db\.1\s*[0-9.]+{amount}") })
                .WaitForAsync();
        }

        // On a phone, the menu is a bar at the bottom.
        var window = page.ViewportSize!;
        await page.SetViewportSizeAsync(390, window.Height);
        await page.Locator(".rail-link").GetByText("Stacks").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Jobs", Exact = true }).ClickAsync();
        await browser.RowAsync("shop_report");
        await page.SetViewportSizeAsync(window.Width, window.Height);
        await page.GetByText("Every day at 03:00").WaitForAsync();
    }
}
