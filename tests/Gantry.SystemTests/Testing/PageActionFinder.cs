using Microsoft.Playwright;

namespace Gantry.SystemTests.Testing;

/// <summary>Follows the links of the web UI from its home page, and yields each kind of button on each kind of page once.</summary>
internal sealed class PageActionFinder(PageBrowser browser)
{
    private const string Buttons = "main button.button:not([aria-disabled])";
    private const string ListLinks =
        "() => [...document.querySelectorAll('nav a, main a:not([download], [target])')].map(a => a.getAttribute('href'))";
    private const string ListNames =
        "buttons => buttons.map(b => [b.textContent.trim(), b.form?.ariaLabel ?? b.ariaLabel ?? b.textContent.trim()])";

    private readonly HashSet<string> _kinds = [""];
    private readonly HashSet<string> _found = [];
    private readonly Queue<string> _paths = new([""]);

    /// <summary>The pages that were opened.</summary>
    public IReadOnlySet<string> PageKinds => _kinds;

    /// <summary>Each button is on the open page when it is yielded, unless an earlier action has removed its object.</summary>
    public async IAsyncEnumerable<(string Name, ILocator Button)> FindAsync()
    {
        var page = browser.Page;
        while (_paths.TryDequeue(out var path))
        {
            await OpenAsync(path);
            foreach (var link in await page.EvaluateAsync<string[]>(ListLinks))
                Enqueue(link);

            var names = await page.Locator(Buttons).EvaluateAllAsync<string[][]>(ListNames);
            foreach (var name in names.DistinctBy(name => name[0]).Select(name => name[1]))
            {
                // The buttons of a heading are on each of its tabs.
                if (!_found.Add($"{path.Split('?')[0]} {name}"))
                    continue;

                await OpenAsync(path);
                var now = await page.Locator(Buttons).EvaluateAllAsync<string[][]>(ListNames);
                var index = Array.FindIndex(now, other => other[1] == name);
                if (index >= 0)
                    yield return (name, page.Locator(Buttons).Nth(index));
            }
        }
    }

    // Two stacks, or two runs of a job, have the same buttons.
    private static string GetKind(string path)
    {
        var parts = path.Split('?');
        var segments = parts[0].Split('/');
        var query = parts
            .Skip(1)
            .SelectMany(text => text.Split('&'))
            .Select(pair => pair.StartsWith("tab=", StringComparison.Ordinal) ? pair : pair.Split('=')[0]);
        return string.Join(' ', [segments.Length > 1 ? $"{segments[0]}/*" : segments[0], .. query]);
    }

    private void Enqueue(string link)
    {
        var path = new Uri(new Uri(new Uri(browser.Page.Url), "/"), link).PathAndQuery[1..];
        if (_kinds.Add(GetKind(path)))
            _paths.Enqueue(path);
    }

    // By way of a page without buttons, so that nothing is left of the last action.
    private async Task OpenAsync(string path)
    {
        await browser.OpenAsync("not-found");
        await browser.Page.GetByText("There is no page at this address").WaitForAsync();
        await browser.OpenAsync(path);
        await browser
            .Page.GetByText("There is no page at this address")
            .WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await browser.WaitUntilLoadedAsync();
    }
}
