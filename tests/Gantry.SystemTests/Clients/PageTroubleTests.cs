using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Tests the web UI under adverse conditions: markup in text, concurrent edits, a replaced server, a wrong clock and a
/// flood of logs.
/// </summary>
public sealed class PageTroubleTests
{
    private const string Markup = "<img src=nothing onerror=document.title='ran'>";

    private const string Compose = $$"""
        services:
          web:
            image: busybox:1.36
            init: true
            command: [sh, -ec, "while :; do echo \"$$(date -u +%FT%TZ) $$MARKUP</span><script>document.title='ran'</script>\"; sleep 1; done"]
            environment: {MARKUP: "{{Markup}}", LINK: "javascript:document.title='ran'"}
            labels: {markup: "{{Markup}}", link: "javascript:document.title='ran'", text: "[more](javascript:document.title='ran') <svg onload=document.title='ran'>"}
          db: {image: busybox:1.36, init: true, command: sleep 100000}
        """;

    private const string Broken = $$"""
        services:
          app: {image: busybox:1.36, command: ["{{Markup}}"]}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Text_is_never_executed_and_typed_or_displayed_content_is_not_lost()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;

        // Enter only the address and port, as a user might.
        var printed = await browser.VisitAsync(cluster.Server, Ct, address => $"http://{new Uri(address).Host}:4001");
        Assert.Equal(printed.Split('#')[0], page.Url);
        await page.GetByLabel("One-time code").FillAsync("mistyped");
        await page.GetByLabel("One-time code").ClearAsync();
        await page.GetByRole(AriaRole.Heading, new() { Name = "Create the first user" }).WaitForAsync();
        await page.GetByLabel("One-time code").FillAsync(printed.Split('=')[1]);
        await browser.SaveScreenshotAsync("first-visit");
        await browser.CreateUserAsync();
        await cluster.Server.Api.DeployAsync("shop", Compose, Ct);

        // S41, S42: container output and file content are shown as plain text, with the user's local time.
        await browser.OpenAsync("services/shop_web?tab=logs");
        var line = page.Locator(".log-line").Filter(new() { HasText = $"{Markup}</span><script>" }).First;
        await line.WaitForAsync();
        var written = DateTimeOffset.Parse(
            (await line.Locator(".log-text").InnerTextAsync()).Split(' ')[0],
            CultureInfo.InvariantCulture
        );
        var shown = TimeOnly.Parse(await line.Locator(".log-time").InnerTextAsync(), CultureInfo.InvariantCulture);
        var here = TimeOnly.FromTimeSpan(written.ToOffset(new TimeSpan(5, 30, 0)).TimeOfDay);
        Assert.InRange(shown - here, TimeSpan.Zero, TimeSpan.FromSeconds(30));
        await browser.OpenAsync("services/shop_web?tab=settings");
        await page.GetByText(Markup, new() { Exact = true }).WaitForAsync();
        await page.GetByText("javascript:document.title='ran'", new() { Exact = true }).First.ClickAsync();
        Assert.Equal(0, await page.Locator("a[href^=javascript], main svg[onload]").CountAsync());

        // Markup in an error of the engine.
        var rejected = await cluster.Server.Api.DeployAsync("broken", Broken, Ct);
        await browser.OpenAsync($"deployments/{rejected.DeploymentId}");
        await page.GetByText(Markup).First.WaitForAsync();
        (await cluster.RunGantryAsync(Ct, "stack", "rm", "broken", "--yes")).ExpectSuccess();

        // Markup in a label, and in a token name, which also appears in an event.
        (await cluster.RunGantryAsync(Ct, "node", "update", "m1", "--label-add", $"markup={Markup}")).ExpectSuccess();
        await browser.OpenAsync("nodes/m1");
        await page.GetByText($"markup={Markup}").First.WaitForAsync();
        (await cluster.RunGantryAsync(Ct, "token", "create", Markup, "--user", "ana")).ExpectSuccess();
        foreach (var path in (string[])["settings?tab=tokens", "events"])
        {
            await browser.OpenAsync(path);
            await page.GetByText(Markup).First.WaitForAsync();
        }

        Assert.NotEqual("ran", await page.TitleAsync());

        // Even if markup were injected, its styles would not apply.
        Assert.Equal(
            "static",
            await page.EvaluateAsync<string>(
                "() => { document.body.insertAdjacentHTML('beforeend', '<i style=position:fixed></i><style>i { position: fixed }</style>'); return getComputedStyle(document.querySelector('body > i')).position; }"
            )
        );
        browser.Errors.RemoveAll(error => error.Contains("style-src", StringComparison.Ordinal));

        // Navigating to another service clears the data of the first.
        await browser.OpenAsync("services/shop_web");
        await page.GetByRole(AriaRole.Link, new() { Name = "shop_web.1" }).WaitForAsync();
        await browser.OpenAsync("services/shop_db");
        await page.GetByRole(AriaRole.Link, new() { Name = "shop_db.1" }).WaitForAsync();
        Assert.Equal(0, await page.GetByRole(AriaRole.Link, new() { Name = "shop_web.1" }).CountAsync());

        // A draft survives a reload, and does not silently overwrite another user's deploy.
        await browser.OpenAsync("deploy/shop");
        await page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        await page.GetByLabel("Compose file")
            .FillAsync(Compose.Replace("sleep 1;", "sleep 2;", StringComparison.Ordinal));
        await browser.DeployButton(1).WaitForAsync();
        await page.ReloadAsync();
        await browser.DeployButton(1).WaitForAsync();
        Assert.Contains("sleep 2", await page.GetByLabel("Compose file").InputValueAsync(), StringComparison.Ordinal);
        await cluster.Server.Api.DeployAsync(
            "shop",
            Compose.Replace(
                "    environment:",
                "    deploy: {replicas: 2}\n    environment:",
                StringComparison.Ordinal
            ),
            Ct
        );
        await page.GetByRole(AriaRole.Heading, new() { Name = "Somebody deployed shop while you were editing" })
            .WaitForAsync();
        await page.GetByText("replicas").First.WaitForAsync();
        await Button("Take their file").ClickAsync();
        await page.GetByText("Nothing: this is what runs already.").WaitForAsync();
        Assert.Contains(
            "replicas: 2",
            await page.GetByLabel("Compose file").InputValueAsync(),
            StringComparison.Ordinal
        );

        // If the page has not yet seen the other deploy, the server rejects this one and the draft is kept.
        await page.GetByLabel("Compose file")
            .FillAsync(Compose.Replace("sleep 1;", "sleep 3;", StringComparison.Ordinal));
        await page.RouteAsync("**/v1/stacks/shop", DeployFirstAsync, new() { Times = 1 });
        await browser.DeployButton(1).ClickAsync();
        await browser.Question.GetByText("something has changed in the meantime").WaitForAsync();
        await Button("Cancel").ClickAsync();
        await Button("Keep mine, and plan again").ClickAsync();
        await Button("Keep mine, and plan again").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        Assert.Contains("sleep 3", await page.GetByLabel("Compose file").InputValueAsync(), StringComparison.Ordinal);
        Assert.Equal(3, (await cluster.Server.Api.GetStacksAsync(Ct)).Items.Single(s => s.Name == "shop").Revision);

        // An open page reports a server outage, reconnects, and offers to reload after a server upgrade.
        await browser.OpenAsync("services/shop_web?tab=logs");
        await page.GetByText("3 / 3").WaitForAsync();
        var system = await page.EvaluateAsync<string>("fetch('/v1/system').then(answer => answer.text())");
        await cluster.Server.TerminateAsync(Ct);
        await page.GetByText("The server does not answer").First.WaitForAsync();
        await page.RouteAsync("**/v1/system", route =>
            route.FulfillAsync(
                new()
                {
                    ContentType = "application/json",
                    Body = system.Replace("\"version\":\"", "\"version\":\"9", StringComparison.Ordinal),
                }
            )
        );
        await cluster.Server.StartAgainAsync(Ct);
        await page.GetByRole(AriaRole.Link, new() { Name = "Load this page again" }).WaitForAsync();
        await cluster.Server.Api.DeployAsync(
            "shop",
            Compose.Replace("while :", "echo after the restart; while :", StringComparison.Ordinal),
            Ct
        );
        await page.GetByText("1 / 1").WaitForAsync();
        await page.GetByLabel("Search in these lines").FillAsync("after the");
        await page.Locator(".log-line").GetByText("after the restart").First.WaitForAsync();
        Assert.True(browser.Errors.Count == 0, string.Join("\n", browser.Errors));

        async Task DeployFirstAsync(IRoute route)
        {
            await cluster.Server.Api.DeployAsync(
                "shop",
                Compose.Replace(
                    "    environment:",
                    "    deploy: {replicas: 3}\n    environment:",
                    StringComparison.Ordinal
                ),
                Ct
            );
            await route.ContinueAsync();
        }

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
    }

    [Fact]
    public async Task A_page_whose_files_fail_to_load_at_first_tries_again()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        string[] files = ["**/boot.js", "**/dotnet.runtime*.js", "**/XtermBlazor.min.js"];
        var aborted = 0;
        foreach (var file in files)
            await page.RouteAsync(file, AbortAsync, new() { Times = 1 });

        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();
        await cluster.Server.DeployAndWaitAsync("shop", Composes.Sleeper(replicas: 1), Ct);
        await browser.OpenAsync("tasks/shop_main.1?tab=terminal");

        await page.GetByText("Connected").WaitForAsync();
        Assert.Equal(files.Length, aborted);

        Task AbortAsync(IRoute route)
        {
            Interlocked.Increment(ref aborted);
            return route.AbortAsync();
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Smoke)]
    public async Task A_person_without_a_mouse_deploys_scales_uses_a_terminal_and_removes_a_stack()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var (page, keys) = (browser.Page, browser.Page.Keyboard);
        await browser.VisitAsync(cluster.Server, Ct);
        await TabToAsync(page.GetByLabel("User name"));
        await keys.TypeAsync("ana");
        await TabToAsync(page.GetByLabel("Password"));
        await keys.TypeAsync("correct horse battery");
        await TabToAsync(page.GetByLabel("The same again"));
        await keys.TypeAsync("correct horse battery\n");

        await PressAsync(page.Locator("main a[href^=deploy]").First);
        await TabToAsync(page.GetByLabel("Name of the stack"));
        await keys.TypeAsync("shop");
        await TabToAsync(page.GetByLabel("Compose file"));
        await keys.PressAsync("Control+a");
        await keys.InsertTextAsync("services: {web: {image: 'busybox:1.36', init: true, command: sleep 100000}}");
        await PressAsync(page.GetByRole(AriaRole.Button, new() { Name = "Deploy 1 change", Disabled = false }));
        await page.Locator(".head .state").GetByText("succeeded", new() { Exact = true }).WaitForAsync();

        await PressAsync(Link("Stacks"));
        await PressAsync(page.Locator(".section-tabs a[href=services]"));
        await PressAsync(page.Locator("main a[href='services/shop_web']"));
        await PressAsync(Button("Scale shop_web to 2"));
        await page.GetByText("2 / 2").WaitForAsync();

        await PressAsync(page.Locator("button.search"));
        await page.Locator("[role=combobox]:focus").WaitForAsync();
        await keys.TypeAsync("terminal web.1");
        await page.GetByRole(AriaRole.Option, new() { Name = "Terminal in shop_web.1" }).WaitForAsync();
        await keys.PressAsync("Enter");
        await page.GetByText("Connected").WaitForAsync();
        await keys.TypeAsync("echo $((6 * 7))\n");
        await page.Locator(".xterm-rows").GetByText("42", new() { Exact = true }).WaitForAsync();

        // The shell captures Tab, so leave it with Shift+Tab.
        await TabToAsync(Link("Stacks"), "Shift+Tab");
        await PressAsync(Link("Stacks"));
        await PressAsync(page.Locator("main a[href='stacks/shop']"));
        await PressAsync(page.Locator("main a[href$='tab=settings']"));
        await PressAsync(Button("Remove shop"));
        await page.Locator("dialog:focus-within").WaitForAsync();
        await keys.PressAsync("Escape");
        await page.GetByRole(AriaRole.Dialog).WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await PressAsync(Button("Remove shop"));
        await TabToAsync(browser.Question.GetByLabel("Type shop to confirm"));
        await keys.TypeAsync("shop\n");
        await PressAsync(Link("Stacks"));
        await page.GetByText("Nothing runs here yet").WaitForAsync();
        await PressAsync(Button("Log out"));
        await page.GetByRole(AriaRole.Heading, new() { Name = "Log in to Gantry" }).WaitForAsync();
        Assert.True(browser.Errors.Count == 0, string.Join("\n", browser.Errors));

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        ILocator Link(string name) =>
            page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" })
                .Locator(".rail-link", new() { HasText = name });

        async Task PressAsync(ILocator control)
        {
            await TabToAsync(control);
            Assert.True(
                await control.EvaluateAsync<bool>("e => getComputedStyle(e).outlineStyle !== 'none'"),
                $"Nothing shows that {control} has the focus."
            );
            await keys.PressAsync("Enter");
        }

        async Task TabToAsync(ILocator control, string key = "Tab")
        {
            for (var presses = 0; !await control.EvaluateAsync<bool>("e => e === document.activeElement"); presses++)
            {
                if (presses == 150)
                    Assert.Fail(
                        $"{key} does not reach {control}; the focus is on {await page.EvaluateAsync<string>("document.activeElement.outerHTML.slice(0, 200)")}."
                    );
                await keys.PressAsync(key);
            }
        }
    }

    [Fact]
    public async Task A_wrong_clock_changes_no_age_and_ten_thousand_lines_a_second_are_all_received()
    {
        const string Flood = """
            services:
              loud: {image: busybox:1.36, init: true, command: [sh, -ec, "until [ -e /go ]; do sleep 0.1; done; for i in $$(seq 100); do yes 'GET /products 200' | head -n 1000 & sleep 0.1; done; wait; echo the end; exec sleep 100000"]}
              quiet: {image: busybox:1.36, init: true, command: [sh, -ec, "echo ready for orders; exec sleep 100000"]}
            """;
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;

        // Not Playwright's clock, which also replaces the page's timers.
        await page.AddInitScriptAsync("const now = Date.now; Date.now = () => now() + 3 * 24 * 3600 * 1000;");
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();
        await cluster.Server.DeployAndWaitAsync("shop", Flood, Ct);
        await browser.OpenAsync("stacks/shop?tab=logs");
        await page.Locator(".log-line").GetByText("ready for orders").WaitForAsync();
        Assert.Matches("^(just now|[0-9]+ (s|min) ago)$", await page.Locator("p.muted time").InnerTextAsync());

        (
            await new GantryCommand(cluster.Server.Folder).RunAsync(
                Ct,
                "--host",
                $"unix://{cluster.Server.SocketPath}",
                "exec",
                "shop_loud",
                "touch",
                "/go"
            )
        ).ExpectSuccess();
        await page.GetByText("100,002 lines").WaitForAsync();

        await page.Locator("p.muted time").GetByText(" ago").WaitForAsync();
        await page.GetByLabel("Search in these lines").FillAsync("the end");
        await page.Locator(".log-line").GetByText("the end").WaitForAsync();
        Assert.True(browser.Errors.Count == 0, string.Join("\n", browser.Errors));
    }
}
