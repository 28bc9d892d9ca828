using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>A stack from a repository, its project files and a one-off command in a real browser.</summary>
public sealed class PageSourceTests
{
    private const string Project = """
        mkdir app; echo 'Hello from git' >app/greeting
        echo 'services: {web: {image: busybox:1.36, command: httpd -f -p 8080, stop_signal: SIGKILL, volumes: [./app:/app]}}' >compose.yaml
        git init -q; git add -A; git -c user.name=Ana -c user.email=ana@example.com commit -qm 'First version'
        """;

    private const string BuiltProject = """
        cp /bin/busybox .
        printf 'FROM scratch\nCOPY busybox /\nRUN ["/busybox", "echo", "halfway"]\nRUN ["/busybox", "sleep", "8"]\n' >Dockerfile
        echo 'services: {web: {build: ., command: /busybox httpd -f -p 8080, stop_signal: SIGKILL,
          x-gantry: {ingress: {host: "${GANTRY_PREVIEW_HOST:-shop.test}", port: 8080}}}}' >compose.yaml
        git init -q; git add -A; git -c user.name=Ana -c user.email=ana@example.com commit -qm 'First version'
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stack_is_created_from_a_repository_shows_its_file_answers_and_runs_a_command()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var ssh = await SshServer.StartAsync(cluster.ServerMachine, Ct);
        var folder = Directory.CreateDirectory($"{ssh.Home}/shop").FullName;
        await cluster.Server.RunScriptAsync($"cd {folder}\n{Project}", Ct);
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();

        await FillInRepositoryAsync(browser, cluster, ssh, folder);
        await ClickAsync("Deploy and follow");
        await browser.ConfirmAsync();
        await browser.OutcomeAsync("Deploy shop");

        await cluster.Server.RunScriptAsync("gantry source sync shop --data-files ./app/uploads", Ct);
        await browser.OpenAsync("stacks/shop?tab=settings");
        await page.GetByText("./app/uploads is data").WaitForAsync();
        Assert.Empty(await browser.InspectAsync("stack-from-git"));

        await browser.OpenAsync("stacks/shop?tab=domains");
        await page.GetByLabel("Domain", new() { Exact = true }).FillAsync("shop.example.com");
        await page.GetByLabel("Port in the container").FillAsync("8080");
        await ClickAsync("Add domain");
        await page.GetByText("Commit these lines there").WaitForAsync();
        var patch = await page.RunAndWaitForDownloadAsync(() => ClickAsync("Save as patch"));
        await patch.SaveAsAsync($"{folder}/shop.patch");
        await ClickAsync("Close");
        await cluster.Server.RunScriptAsync(
            $"cd {folder}; git apply shop.patch; git -c user.name=Ana -c user.email=ana@example.com commit -qam Domain; gantry source sync shop",
            Ct
        );
        await browser.RowAsync("https://shop.example.com");

        await browser.OpenAsync("services/shop_web?tab=run");
        await page.GetByLabel("Command", new() { Exact = true }).FillAsync("sh -c 'cat /app/greeting'");
        await ClickAsync("Run");
        await page.Locator(".log-text").GetByText("Hello from git").WaitForAsync();
        await page.Locator("main").GetByText("succeeded").WaitForAsync();
        Assert.Empty(await browser.InspectAsync("run-command"));
        Assert.Empty(browser.Errors);

        Task ClickAsync(string button) =>
            page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
    }

    [Fact]
    public async Task A_repository_is_built_after_a_question_and_its_branches_get_previews()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        await using var ssh = await SshServer.StartAsync(cluster.ServerMachine, Ct);
        await BuilderImage.ImportAsync(cluster.ServerMachine.Engine.SocketPath, mirror: "", Ct);
        var folder = Directory.CreateDirectory($"{ssh.Home}/shop").FullName;
        await cluster.Server.RunScriptAsync(
            $"gantry cluster update --builder-image {BuilderImage.Name}; cd {folder}\n{BuiltProject}",
            Ct
        );
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        var page = browser.Page;
        await browser.VisitAsync(cluster.Server, Ct);
        await browser.CreateUserAsync();

        await FillInRepositoryAsync(browser, cluster, ssh, folder);
        await ClickAsync("Deploy and follow");
        await browser.Question.GetByText("not done").WaitForAsync();
        await browser.ConfirmAsync();
        await browser.Question.GetByText("runs code on that node").WaitForAsync();
        await browser.ConfirmAsync();
        await browser.Question.GetByText("Deploy shop from").WaitForAsync();
        await browser.ConfirmAsync();
        await page.Locator(".log-text").GetByText("halfway").Last.WaitForAsync();
        Assert.Empty(await browser.InspectAsync("build"));
        await page.GetByText("1 of 1 tasks in service").WaitForAsync();

        await browser.OpenAsync("stacks/shop?tab=settings");
        await page.GetByLabel("Branches with a preview").FillAsync("feature/*");
        await page.GetByLabel("Domain of the previews").FillAsync("preview.test");
        await ClickAsync("Save");
        await page.GetByText("deleted with its volumes").WaitForAsync();
        await browser.ConfirmAsync();
        await page.GetByText("Turn off").WaitForAsync();
        await cluster.Server.RunScriptAsync(
            $"git -C {folder} branch feature/cart; gantry source update shop --interval 5s",
            Ct
        );

        await browser.OpenAsync("stacks/shop");
        await page.Locator(".rows").GetByText("preview.test").WaitForAsync();
        Assert.Empty(await browser.InspectAsync("previews"));
        await browser.OpenAsync("");
        await browser.RowAsync("preview of feature/cart");
        Assert.Empty(await browser.InspectAsync("home-with-preview"));

        Task ClickAsync(string name) =>
            page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();
    }

    private static async Task FillInRepositoryAsync(
        PageBrowser browser,
        LabCluster cluster,
        SshServer ssh,
        string folder
    )
    {
        var page = browser.Page;
        await browser.OpenAsync("follow");
        await page.GetByLabel("Name of the stack").FillAsync("shop");
        await page.GetByLabel("URL of the repository").FillAsync($"root@{cluster.ServerMachine.Address}:{folder}");
        await page.GetByLabel("Private deploy key").FillAsync(await File.ReadAllTextAsync(ssh.Identity, Ct));
        await page.GetByLabel("Fingerprint of the server").FillAsync(ssh.Fingerprint);
    }
}
