using System.Text;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>A registry that wants a password, from the login to the running container.</summary>
public sealed class PrivateRegistryTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const int DeploymentFailed = 4;
    private const int Unauthorised = 10;
    private const int NotFound = 9;
    private const int EnoughToWatch = 32 * 1024 * 1024;

    private readonly string _stack = RandomStack.CreateName("private");
    private LocalRegistry _registry = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    // Belongs to the fixture: not ours to dispose.
    private ServerProcess Server => shared.Process;

    private string Home => Server.Folder;

    private string Password => _registry.Login.Password!;

    private IReadOnlyList<string> Forms => [Password, Base64(Password), Base64($"{User}:{Password}")];

    private string User => _registry.Login.UserName!;

    public async ValueTask InitializeAsync() => _registry = await LocalRegistry.StartAsync(Ct);

    public async ValueTask DisposeAsync()
    {
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await RunAsync("stack", "rm", _stack, "--yes");
        foreach (
            var container in (await Server.Cluster.GetContainersAsync(timeoutCts.Token)).Where(c => c.Stack == _stack)
        )
            await HostTool.TryRunAsync(timeoutCts.Token, "docker", "rm", "-f", container.Id);
        foreach (var tag in (string[])["v1", "v2"])
            await HostTool.TryRunAsync(timeoutCts.Token, "docker", "image", "rm", Image(tag));
        await _registry.DisposeAsync();
    }

    [Fact]
    public async Task A_login_is_verified_listed_used_for_pulls_and_removed_without_exposing_its_password()
    {
        await _registry.PushAsync("team/app", "v1", Ct, EnoughToWatch);

        (await LoginAsync(Password)).ExpectSuccess();
        var list = (await RunAsync("registry", "ls")).ExpectSuccess().Output;
        Assert.Contains(_registry.Host, list, StringComparison.Ordinal);
        Assert.Contains(User, list, StringComparison.Ordinal);

        await WriteComposeAsync("v1");
        using var seeing = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var pulling = SeePullAsync(seeing.Token);
        (await RunAsync("deploy", _stack, "--yes")).ExpectSuccess();
        await seeing.CancelAsync();
        Assert.True(await pulling, "No task told how far its pull was.");

        var container = (await Server.Cluster.GetRunningAsync(_stack, Ct)).Single();
        AssertUnreadable("docker inspect", await HostTool.RunAsync(Ct, "docker", "inspect", container.Id, Image("v1")));
        foreach (
            var request in (ApiRequest[])
                [
                    RegistryLoginApi.List,
                    StackApi.Get.Bind(_stack),
                    ServiceApi.List,
                    TaskApi.List.WithQuery("all", true),
                    DeploymentApi.List,
                    EventApi.List,
                    NodeApi.List,
                ]
        )
            AssertUnreadable(request.Path, await Server.Api.GetTextAsync(request, Ct));
        AssertUnreadable("the log", Server.Log);
        Assert.Equal("", await HoldersOfPasswordAsync(Server.DataDirectory));

        (await RunAsync("registry", "rm", _registry.Host)).ExpectSuccess();
        Assert.DoesNotContain(
            _registry.Host,
            (await RunAsync("registry", "ls")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await RunAsync("registry", "rm", _registry.Host)).Expect(NotFound);
    }

    [Fact]
    public async Task A_wrong_password_is_refused_at_login_and_not_kept()
    {
        var rejected = (await LoginAsync("a-wrong-guess")).Expect(Unauthorised);

        Assert.Contains($"rejected the login of {User}", rejected.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("a-wrong-guess", rejected.Errors + Server.Log, StringComparison.Ordinal);
        Assert.DoesNotContain(
            _registry.Host,
            (await RunAsync("registry", "ls")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_pull_with_an_outdated_password_reports_the_error_while_old_tasks_keep_running()
    {
        await _registry.PushAsync("team/app", "v1", Ct);
        await _registry.PushAsync("team/app", "v2", Ct);
        (await LoginAsync(Password)).ExpectSuccess();
        await WriteComposeAsync("v1");
        (await RunAsync("deploy", _stack, "--yes")).ExpectSuccess();
        var before = await Server.Cluster.GetStartTimesAsync(_stack, Ct);
        (await RunAsync("registry", "rm", _registry.Host)).ExpectSuccess();

        // A deploy sends the credentials from Docker's configuration, which are outdated here.
        var stale = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:an-old-one"));
        var configuration = Directory.CreateDirectory(Path.Combine(Home, "stale")).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(configuration, "config.json"),
            $$"""{"auths": {"{{_registry.Host}}": {"auth": "{{stale}}"} } }""",
            Ct
        );
        await WriteComposeAsync("v2");
        var command = new GantryCommand(Home) { ["DOCKER_CONFIG"] = configuration };
        var failed = (
            await command.RunAsync(Ct, "deploy", _stack, "--yes", "--host", $"unix://{Server.SocketPath}")
        ).Expect(DeploymentFailed);

        var task = await Server.TaskAsync(_stack, t => t.Revision == 2 && t.State == "failed", Ct);

        // containerd's image store writes "401 Unauthorized".
        Assert.Contains("unauthorized", task.Observed.Message, StringComparison.OrdinalIgnoreCase);
        Assert.Contains(Image("v2"), task.Observed.Message, StringComparison.Ordinal);
        Assert.Contains("unauthorized", failed.Errors, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("an-old-one", failed.Errors + failed.Output + Server.Log, StringComparison.Ordinal);
        Assert.Equal(before, await Server.Cluster.GetStartTimesAsync(_stack, Ct));

        // The cluster's login is tried when the registry refuses that of the stack.
        (await LoginAsync(Password)).ExpectSuccess();
        (await RunAsync("deploy", _stack, "--yes")).ExpectSuccess();
    }

    private string Image(string tag) => $"{_registry.Host}/team/app:{tag}";

    private Task<CommandOutcome> LoginAsync(string password) =>
        new GantryCommand(Home) { Input = password + "\n" }.RunAsync(
            Ct,
            "registry",
            "login",
            _registry.Host,
            "-u",
            User,
            "--password-stdin",
            "--host",
            $"unix://{Server.SocketPath}"
        );

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(Home).RunAsync(CancellationToken.None, [.. args, "--host", $"unix://{Server.SocketPath}"]);

    private Task WriteComposeAsync(string tag) =>
        File.WriteAllTextAsync(
            Path.Combine(Home, "compose.yaml"),
            Composes.Sleeper().Replace("busybox:1.36", Image(tag), StringComparison.Ordinal),
            Ct
        );

    private async Task<bool> SeePullAsync(CancellationToken seeing)
    {
        try
        {
            while (true)
            {
                var tasks = await Server.Api.GetTasksAsync(_stack, all: true, seeing);
                if (tasks.Any(t => t.Observed.Message.StartsWith("Pulling ", StringComparison.Ordinal)))
                    return true;
            }
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // Uses grep, because the server holds file locks that only .NET respects.
    private async Task<string> HoldersOfPasswordAsync(string folder)
    {
        var (_, holders, errors) = await HostTool.TryRunAsync(
            Ct,
            ["grep", "-rlaF", .. Forms.SelectMany(f => (string[])["-e", f]), folder]
        );
        Assert.Equal("", errors);
        return holders;
    }

    private void AssertUnreadable(string place, string text)
    {
        Assert.All(Forms, form =>
            Assert.False(text.Contains(form, StringComparison.Ordinal), $"The password can be read in {place}.")
        );
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text)).TrimEnd('=');
}
