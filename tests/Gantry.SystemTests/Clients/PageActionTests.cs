using System.Collections.Concurrent;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Finds every button and form of the web UI, and uses each with a double click.</summary>
public sealed class PageActionTests : PageTest
{
    private const string Application = """
        services:
          web:
            image: busybox:1.36
            command: httpd -f -p 8080
            stop_signal: SIGKILL
            environment: {LEVEL: "${LEVEL:-info}"}
            volumes: ["data:/data"]
            deploy: {update_config: {monitor: 1s}}
            x-gantry: {ingress: {host: shop.example.com, port: 8080, tls: off}}
          report:
            image: busybox:1.36
            command: date
            x-gantry: {cron: {schedule: "0 3 * * *"}}
        volumes: {data: {}}
        """;

    private const string OtherObjects = """
        gantry env set -p shop LEVEL=debug --yes
        gantry backup run shop
        gantry job run shop_report
        gantry network create backend
        gantry volume create uploads
        gantry node update m1 --label-add zone=east
        gantry notification add ops http://127.0.0.1:1/hook
        echo first | gantry secret set key; echo second | gantry secret set key
        """;

    private readonly ConcurrentQueue<IRequest> _reviews = new();
    private readonly ConcurrentQueue<IRequest> _changes = new();

    [Theory]
    [InlineData("viewer", null)]
    [InlineData("deployer:shop", "Restart shop_web")]
    [InlineData("operator", "Drain m1")]
    [InlineData("admin", "Remove ops")]
    public async Task Each_action_that_a_role_is_offered_shows_the_review_and_is_sent_once(
        string role,
        string? expected
    )
    {
        await Server.DeployAndWaitAsync("shop", Application, Ct);
        await Server.RunScriptAsync(
            $"{OtherObjects}\necho '{Password}' | gantry user create ben --role {role} --password-stdin",
            Ct
        );
        await Button("Log out").ClickAsync();
        await LogInAsync("ben", Password);
        await Heading("Stacks").WaitForAsync();
        Page.Request += (_, request) => Record(request);
        var finder = new PageActionFinder(Browser);
        List<string> used = [];

        await foreach (var (name, button) in finder.FindAsync())
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{Page.Url}: {name}");
            _reviews.Clear();
            _changes.Clear();
            if (await FindSubmitterAsync(button) is { } submitter)
            {
                await UseAsync(name, submitter);
                used.Add(name);
            }
            else
            {
                Assert.Empty(_changes);
            }
        }

        Assert.Contains("stacks/* tab=data", finder.PageKinds);
        Assert.Contains(expected ?? "Create a token", used);
    }

    private static bool IsReview(IRequest request) =>
        request.Headers.GetValueOrDefault("prefer") == ChangeReview.Preference;

    // The first would restart the lab's machine, and the others would end the session.
    private static bool MustBeCancelled(string name) =>
        name.Split(' ')[0] is "Reboot" or "Revoke" or "Password" or "Change" or "Turn";

    private static string Squeeze(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static async Task<T> ReadAsync<T>(IResponse response) =>
        JsonSerializer.Deserialize(await response.BodyAsync(), ApiJsonContext.Get<T>())!;

    private static async Task FillAsync(ILocator form)
    {
        foreach (var field in await form.Locator("[required]").AllAsync())
        {
            var label = await field.EvaluateAsync<string>("field => field.labels[0].textContent");
            var isNumber = await field.GetAttributeAsync("inputmode") == "numeric";
            if (await field.InputValueAsync() is "")
                await field.FillAsync(
                    isNumber ? "8080"
                    : label.Contains("image", StringComparison.Ordinal) ? "busybox:1.36"
                    : "probe"
                );
        }
    }

    private static async Task AssertShowsAsync(ILocator part, IEnumerable<string> texts)
    {
        var shown = Squeeze(await part.InnerTextAsync());
        Assert.All(texts, text => Assert.Contains(Squeeze(text), shown, StringComparison.Ordinal));
    }

    private static IEnumerable<string> Summarize(StackChangeResponse change) =>
        change.Plan.Services.Select(service => $"{service.Service} {service.Kind}");

    private void Record(IRequest request)
    {
        if (request.Method != "GET")
            (IsReview(request) ? _reviews : _changes).Enqueue(request);
    }

    /// <summary>Fills in the form that a button belongs to or opens.</summary>
    /// <returns>What sends the change; null if the button has none.</returns>
    private async Task<ILocator?> FindSubmitterAsync(ILocator button)
    {
        if (await button.GetAttributeAsync("data-action") is not null)
            return button;

        var form = button.Locator("xpath=ancestor::form[@aria-label]");
        if (await form.CountAsync() == 0)
        {
            await button.ClickAsync();
            await Browser.WaitUntilLoadedAsync();
            form = Page.Locator("dialog form");
        }

        if (await form.CountAsync() == 0)
            return null;

        await FillAsync(form);
        return form.Locator(".primary");
    }

    private async Task UseAsync(string name, ILocator submitter)
    {
        await Page.RunAndWaitForRequestAsync(() => submitter.DblClickAsync(), IsReview);
        await Browser.WaitUntilLoadedAsync();

        // A form may make another change first, such as storing the secret that it gives to a service.
        while (_reviews.Count > 1 && _reviews.TryDequeue(out var preparation))
            Assert.True(
                _changes.TryDequeue(out var sent) && sent.PostData == preparation.PostData,
                $"'{name}' was reviewed twice."
            );

        var answer = (await _reviews.Single().ResponseAsync())!;
        if (!answer.Ok)
        {
            await AssertRefusalAsync(name, answer);
            Assert.Empty(_changes);
            return;
        }

        var review = await ReadAsync<ChangeReview>(answer);
        if (review.Risk != ChangeRisk.None || await Dialog.IsVisibleAsync())
        {
            await AssertShowsAsync(Dialog, review.Effects);
            Assert.Empty(_changes);
            if (MustBeCancelled(name))
                return;

            foreach (var field in await Dialog.GetByRole(AriaRole.Textbox).AllAsync())
                await field.FillAsync(
                    await field.EvaluateAsync<string>("field => field.labels[0].textContent.split(' ')[1]")
                );
            await Dialog.Locator(".primary").DblClickAsync();
        }

        await AssertSentOnceAsync(name, answer.Request, review);
        await RestoreObjectsAsync();
    }

    private async Task AssertRefusalAsync(string name, IResponse answer)
    {
        var problem = await ReadAsync<ApiProblem>(answer);
        Assert.True(problem.Code != "forbidden" && answer.Status < 500, $"'{name}' is offered, but: {problem.Detail}");
        await AssertShowsAsync(Page.Locator(".refusal"), [problem.GetReason(), .. problem.Problems ?? []]);
    }

    private async Task AssertSentOnceAsync(string name, IRequest reviewed, ChangeReview review)
    {
        await Browser.WaitUntilLoadedAsync();
        var sent = Assert.Single(_changes);
        Assert.Equal(
            (new Uri(reviewed.Url).AbsolutePath, reviewed.PostData),
            (new Uri(sent.Url).AbsolutePath, sent.PostData)
        );
        var response = (await sent.ResponseAsync())!;
        Assert.True(response.Ok, $"'{name}' has passed its review, but: {await response.TextAsync()}");
        if (review.Change is { } announced)
            Assert.Equal(Summarize(announced), Summarize(await ReadAsync<StackChangeResponse>(response)));

        // A message would cover the next button. That of a success may have closed by itself.
        await Page.GetByLabel("Close this message")
            .EvaluateAllAsync<JsonElement?>("buttons => buttons.forEach(button => button.click())");
    }

    // So that the next button finds the application running.
    private async Task RestoreObjectsAsync()
    {
        await Server.RunScriptAsync(
            $"gantry node uncordon m1\ngantry deploy shop -f - --yes <<'END'\n{Application}\nEND\ngantry ingress resume shop_web",
            Ct
        );
    }
}
