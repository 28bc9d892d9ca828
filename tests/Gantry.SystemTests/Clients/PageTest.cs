using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Gives each test a new server, and a real browser in which its administrator is logged in. A test also fails for an error in the
/// page, and for a command that the page shows and the command line would not accept.
/// </summary>
public abstract class PageTest : IAsyncLifetime
{
    protected const string Password = PageBrowser.Password;

    protected const string Shop = """
        services:
          web:
            image: busybox:1.36
            init: true
            command: [sh, -ec, "httpd -p 8080; while :; do echo 'GET /products 200'; echo 'WARN slow query'; sleep 1; done"]
            deploy: {update_config: {monitor: 1s, failure_action: pause}}
            x-gantry: {ingress: {host: shop.example.com, port: 8080, tls: off}}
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

    protected static CancellationToken Ct => TestContext.Current.CancellationToken;

    private protected LabCluster Cluster { get; private set; } = null!;

    private protected PageBrowser Browser { get; private set; } = null!;

    private protected ServerProcess Server => Cluster.Server;

    protected IPage Page => Browser.Page;

    protected ILocator Dialog => Browser.Question;

    public async ValueTask InitializeAsync()
    {
        Cluster = await LabCluster.StartAsync(workers: 0, Ct);
        Browser = await PageBrowser.StartAsync(Cluster.Lab.Switch.Neighbour, Ct);
        await Browser.CollectCommandsAsync();
        await Browser.VisitAsync(Server, Ct);
        await Browser.CreateUserAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await using var cluster = Cluster;
        await using var browser = Browser;
        if (browser is null)
            return;
        Assert.False(await Page.GetByText("This page has stopped working").IsVisibleAsync());
        Assert.Empty(browser.Errors.Concat(browser.CommandProblems));
    }

    protected Task DeployShopAsync() => Server.DeployAndWaitAsync("shop", Shop, Ct);

    protected Task OpenTabAsync(string name) => Page.Locator("main .tabs").GetByText(name).ClickAsync();

    protected async Task LogInAsync(string user, string password)
    {
        await Heading("Log in to Gantry").WaitForAsync();
        await Page.GetByLabel("User name").FillAsync(user);
        await Page.GetByLabel("Password").FillAsync(password);
        await Button("Log in").ClickAsync();
    }

    protected ILocator Button(string name) =>
        Page.Locator("main, .top").GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    protected ILocator Heading(string name) => Page.GetByRole(AriaRole.Heading, new() { Name = name });

    protected ILocator Cell(string name) => Page.GetByRole(AriaRole.Cell, new() { Name = name, Exact = true });

    protected ILocator State(string name) => Page.Locator("header.head .state").GetByText(name, new() { Exact = true });

    protected static Task GoneAsync(ILocator part) => part.WaitForAsync(new() { State = WaitForSelectorState.Hidden });

    /// <inheritdoc cref="PageBrowser.ConfirmAsync"/>
    protected Task ConfirmAsync(string? name = null) => Browser.ConfirmAsync(name);
}
