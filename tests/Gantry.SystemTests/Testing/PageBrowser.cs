using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Model.Services;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A real browser for the web UI. It runs in a separate network namespace, because browsers abort requests when network
/// interfaces change.
/// </summary>
internal sealed class PageBrowser : IAsyncDisposable
{
    /// <summary>The first visit compiles and loads everything, on a machine that is busy with other tests.</summary>
    private const float WaitTimeout = 60_000;
    private const int PhoneWidth = 390;
    public const string Password = "correct horse battery";
    private const int Width = 1280;
    private const int Height = 800;

    /// <summary>Runs axe-core and returns its violations. The themes only differ in their colours.</summary>
    private const string Check = """
        async isDark => (await axe.run({ resultTypes: ['violations'], ...(isDark ? { runOnly: ['color-contrast'] } : {}) })).violations
            .filter(v => v.impact === 'serious' || v.impact === 'critical')
            .map(v => `${v.help}: ${v.nodes.slice(0, 3).map(n => n.html).join(' ')}`)
        """;

    private const string Settled = """
        () => {
            const isDark = document.documentElement.hasAttribute('data-dark');
          return isDark === matchMedia('(prefers-color-scheme: dark)').matches
                && !document.querySelector('[aria-busy=true]')
                && document.getAnimations().every(a => a.playState === 'finished' || a.effect.getComputedTiming().iterations === Infinity);
        }
        """;

    private const string Unrest = """
        () => [...document.querySelectorAll('[aria-busy=true]')].map(e => e.outerHTML.slice(0, 300))
            .concat(document.getAnimations().filter(a => a.effect.getComputedTiming().iterations !== Infinity).map(a => `${a.playState} ${a.effect.target?.outerHTML.slice(0, 300)}`))
            .join('; ') || 'the colours are those of the other theme'
        """;

    private const string Collect = """
        const offered = new Set();
        const collect = () => {
            for (const e of document.querySelectorAll('[title^="gantry "], .command code, .toast-command')) {
                const command = e.title || e.textContent;
                if (!offered.has(command) && offered.add(command))
                    offerCommand(command);
            }
        };
        addEventListener('click', collect, true);
        setInterval(collect, 200);
        """;

    /// <summary>Counts the requests that wait for their response.</summary>
    private const string CountRequests = """
        const send = fetch;
        Object.assign(globalThis, { waiting: 0, quietChecks: 0 });
        globalThis.fetch = (...request) => (waiting++, quietChecks = 0, send(...request).finally(() => waiting--));
        """;

    /// <summary>An answer makes a page send its next requests at once, so a few checks without any mean that none will follow.</summary>
    private const string Loaded =
        "() => (quietChecks = waiting > 0 || document.querySelector('[aria-busy=true]') ? 0 : quietChecks + 1) > 3";

    /// <summary>A time zone far from that of the servers, with an offset that is not a whole hour.</summary>
    private const string Zone = "Asia/Kolkata";

    private readonly IPlaywright _playwright;
    private readonly IBrowser _browser;
    private readonly DirectoryInfo _folder;
    private readonly List<string> _errors = [];

    private PageBrowser(IPlaywright playwright, IBrowser browser, IPage page, DirectoryInfo folder)
    {
        (_playwright, _browser, Page, _folder) = (playwright, browser, page, folder);
        page.SetDefaultTimeout(WaitTimeout);
        page.PageError += (_, error) => _errors.Add(error);
        page.Console += (_, message) =>
        {
            if (message.Text.Contains("Content Security Policy", StringComparison.Ordinal))
                _errors.Add($"{page.Url}: {message.Text} {message.Location}");
        };
    }

    public IPage Page { get; }

    /// <summary>The dialog that shows the review or the refusal of an action.</summary>
    public ILocator Question => Page.Locator("dialog.question");

    /// <summary>What went wrong in the page itself.</summary>
    public List<string> Errors => _errors;

    /// <summary>The equivalent CLI commands that pages have shown since <see cref="CollectCommandsAsync"/>.</summary>
    public ConcurrentDictionary<string, bool> Commands { get; } = [];

    /// <summary>The errors that the CLI would report for the collected commands, one per line.</summary>
    public IEnumerable<string> CommandProblems =>
        from command in Commands.Keys
        let words = ShellWordSplitter.Split(command)!.Skip(1).ToList()
        let environment = CliEnvironment.FromProcess()
        from error in CommandTree
            .Create(environment, MachineCommands.AddTo, new CompletionNameProvider())
            .Parse(words)
            .Errors
        select $"{command}: {error.Message}";

    /// <summary>The folder for this run's screenshots.</summary>
    public static string Pictures { get; } =
        Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "pictures")).FullName;

    public static async Task<PageBrowser> StartAsync(HostNamespace host, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("gc-browser-");
        var start = Path.Combine(folder.FullName, "chromium");
        await File.WriteAllTextAsync(start, $"#!/bin/sh\nexec {string.Join(' ', host.Enter)} chromium \"$@\"\n", ct);
        File.SetUnixFileMode(start, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var playwright = await Playwright.CreateAsync().WaitAsync(TimeSpan.FromMinutes(2), ct);
        var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = start, Args = ["--no-sandbox"] });
        var page = await browser.NewPageAsync(
            new()
            {
                IgnoreHTTPSErrors = true,
                ViewportSize = new() { Width = Width, Height = Height },
                ColorScheme = ColorScheme.Light,
                ReducedMotion = ReducedMotion.Reduce,
                TimezoneId = Zone,
            }
        );
        await page.AddInitScriptAsync(CountRequests);
        return new PageBrowser(playwright, browser, page, folder);
    }

    /// <summary>Starts collecting the CLI commands that pages show. Call it before the first visit.</summary>
    public async Task CollectCommandsAsync()
    {
        await Page.ExposeFunctionAsync("offerCommand", (string command) => Commands.TryAdd(command, true));
        await Page.AddInitScriptAsync(Collect);
    }

    /// <summary>The first visit of a new cluster, at the address that its machine prints.</summary>
    /// <param name="typed">
    /// Converts the printed address to the one that the user types. Null leaves it unchanged.
    /// </param>
    /// <returns>The address as it was printed.</returns>
    public async Task<string> VisitAsync(ServerProcess server, CancellationToken ct, Func<string, string>? typed = null)
    {
        var address = (
            await new GantryCommand(server.Folder).RunAsync(ct, "--host", $"unix://{server.SocketPath}", "ui")
        )
            .ExpectSuccess()
            .Output.Trim();
        await GotoAsync(typed?.Invoke(address) ?? address);
        await Page.GetByLabel("User name").WaitForAsync();
        return address;
    }

    /// <summary>The button of the editor, once its plan changes this number of services.</summary>
    public ILocator DeployButton(int changes) => Page.Locator(".plan-submit").GetByText($"Deploy {changes} change");

    /// <summary>Waits until the page has shown the answers to all its requests, other than its streams.</summary>
    public Task WaitUntilLoadedAsync() => Page.WaitForFunctionAsync(Loaded, arg: null, new() { PollingInterval = 100 });

    /// <summary>Agrees to the dialog of an action.</summary>
    /// <param name="name">What must be typed before data is deleted.</param>
    public async Task ConfirmAsync(string? name = null)
    {
        if (name is not null)
            await Question.GetByLabel($"Type {name} to confirm").FillAsync(name);
        await Question.Locator(".primary").ClickAsync();
    }

    /// <summary>Waits until the message of an action has this state.</summary>
    public Task OutcomeAsync(string title, string state = "done") =>
        Page.Locator(".toast-head", new() { HasText = title }).Locator(".state").GetByText(state).WaitForAsync();

    /// <summary>Waits for the table row that has all these texts.</summary>
    public Task RowAsync(params string[] texts) =>
        texts
            .Aggregate(Page.Locator("tbody tr"), (rows, text) => rows.Filter(new() { HasText = text }))
            .First.WaitForAsync();

    /// <summary>Waits until the page has this fact, with a value that matches the pattern.</summary>
    public Task FactAsync(string name, string pattern) =>
        Page.Locator(".facts div")
            .Filter(new() { HasTextRegex = new($@"^\s*{name}\s*{pattern}") })
            .First.WaitForAsync();

    /// <summary>
    /// Navigates with retries. Chromium aborts all requests when a network interface, such as a container's, is added
    /// or removed. Real users get an error page that reloads itself.
    /// </summary>
    public async Task GotoAsync(string address)
    {
        while (true)
        {
            try
            {
                await Page.GotoAsync(address);
                return;
            }
            catch (PlaywrightException ex) when (ex.Message.Contains("ERR_NETWORK_CHANGED", StringComparison.Ordinal))
            { }
        }
    }

    /// <summary>Creates the first user, on the page of the first visit.</summary>
    public async Task CreateUserAsync()
    {
        await Page.GetByLabel("User name").FillAsync("ana");
        await Page.GetByLabel("Password").FillAsync(Password);
        await Page.GetByLabel("The same again").FillAsync(Password);
        await Page.GetByRole(AriaRole.Button, new() { Name = "Create and log in" }).ClickAsync();
        await Page.GetByRole(AriaRole.Button, new() { Name = "Log out" }).WaitForAsync();
    }

    /// <returns>A new browser window of the same user, which has loaded nothing yet.</returns>
    public async Task<IPage> OpenWindowAsync()
    {
        var context = await _browser.NewContextAsync(
            new() { IgnoreHTTPSErrors = true, StorageState = await Page.Context.StorageStateAsync() }
        );
        var page = await context.NewPageAsync();
        page.SetDefaultTimeout(WaitTimeout);
        return page;
    }

    /// <summary>Goes to a page as its links do, without loading everything again.</summary>
    public Task OpenAsync(string path) => Page.EvaluateAsync("path => Blazor.navigateTo('/' + path)", path);

    /// <summary>
    /// Checks the current page for accessibility problems and horizontal overflow, in both themes and at phone width,
    /// and saves screenshots.
    /// </summary>
    /// <returns>What is wrong, one line each.</returns>
    public async Task<IReadOnlyList<string>> InspectAsync(string name)
    {
        List<string> problems = [];
        if (await Page.EvaluateAsync<bool>("() => typeof axe === 'undefined'"))
            await Page.EvaluateAsync(new BundledAxeScriptProvider().GetScript());
        foreach (var theme in (ColorScheme[])[ColorScheme.Light, ColorScheme.Dark])
        {
            await Page.EmulateMediaAsync(new() { ColorScheme = theme });
            await SaveScreenshotAsync($"{name}-{theme.ToString().ToLowerInvariant()}");
            problems.AddRange(
                (await Page.EvaluateAsync<string[]>(Check, theme == ColorScheme.Dark)).Select(p =>
                    $"{name}, {theme}: {p}"
                )
            );
        }

        await Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Light });
        await Page.SetViewportSizeAsync(PhoneWidth, Height);
        await SaveScreenshotAsync($"{name}-phone");
        if (await Page.EvaluateAsync<int>("document.documentElement.scrollWidth - innerWidth") is > 0 and var excess)
            problems.Add($"{name}: {excess} pixels wider than a phone");
        await Page.SetViewportSizeAsync(Width, Height);
        return problems;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // Save a final screenshot for diagnosing failures.
            await Page.ScreenshotAsync(new() { Path = Path.Combine(Pictures, "last.png") });
        }
        catch (Exception ex) when (ex is PlaywrightException or TimeoutException)
        {
            // A page that is loading has no picture. Throwing here would hide the test's own result.
            TestContext.Current.SendDiagnosticMessage($"No last picture: {ex.Message}");
        }

        await _browser.DisposeAsync();
        _playwright.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>
    /// Takes a screenshot once the page has loaded, uses the requested theme, and animates nothing but a cursor.
    /// </summary>
    public async Task SaveScreenshotAsync(string name)
    {
        try
        {
            await Page.WaitForFunctionAsync(Settled);
        }
        catch (TimeoutException ex)
        {
            throw new TimeoutException($"{name} is not at rest: {await Page.EvaluateAsync<string>(Unrest)}", ex);
        }

        // Without the messages of earlier steps, which would cover a part of the page.
        await Page.EvaluateAsync("() => document.querySelector('.toasts')?.style.setProperty('visibility', 'hidden')");
        await Page.ScreenshotAsync(new() { Path = Path.Combine(Pictures, $"{name}.png") });
        await Page.EvaluateAsync("() => document.querySelector('.toasts')?.style.removeProperty('visibility')");
    }
}
