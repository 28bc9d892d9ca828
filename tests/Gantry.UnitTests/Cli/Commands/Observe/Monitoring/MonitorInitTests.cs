using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Api;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Cli.Commands.Observe.Monitoring;

/// <summary><c>gantry monitor init</c> with the real API and simulated workers.</summary>
public sealed class MonitorInitTests : IAsyncLifetime
{
    private const string Mirror = "localhost:1/mirror";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-monitor-");
    private ApiRig _rig = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _rig = await ApiRig.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_dry_run_prints_the_stack_with_the_mirror_and_creates_nothing()
    {
        var result = await InitAsync("a", "--dry-run", "--registry", Mirror);

        var images = result.Out.Split('\n').Where(line => line.Contains("image:", StringComparison.Ordinal)).ToList();
        Assert.Equal(7, images.Count);
        Assert.All(images, line => Assert.Matches($@"image: {Mirror}/\w+/[\w-]+:v?\d", line));
        Assert.Empty(_folder.GetFileSystemInfos());
        Assert.Empty(_rig.Store.Current.Secrets);
    }

    [Fact]
    public async Task Nothing_is_published_beyond_loopback_and_no_file_has_a_secret()
    {
        var result = await InitAsync("a", "--registry", Mirror);

        Assert.True(result.ExitCode == ExitCode.Ok, result.Error);
        var password = result.Out.Split('\n')[0].Split(' ')[^1];
        Assert.Equal(32, password.Length);
        Assert.All(_folder.GetFiles("*", SearchOption.AllDirectories), file =>
            Assert.DoesNotContain(password, File.ReadAllText(file.FullName), StringComparison.Ordinal)
        );
        var ports = _rig
            .Store.Current.Services.SelectMany(s => s.Spec.Ports.Concat(s.Spec.Container.HostPorts))
            .ToList();
        Assert.Equal([3000, 3100, 8081, 9090, 9093], ports.Select(port => port.Published).Order());
        Assert.All(ports, port => Assert.Equal("127.0.0.1", port.HostIp));
        Assert.NotNull(_rig.App.Services.GetRequiredService<CredentialOperations>().FirstUserCode);
    }

    [Fact]
    public async Task A_second_init_keeps_changes_and_credentials_and_is_refused_without_the_files()
    {
        await InitAsync("a", "--registry", Mirror);
        var file = Path.Combine(_folder.FullName, "a", "alertmanager.yml");
        await File.AppendAllTextAsync(file, "# mine\n", Ct);

        Assert.Equal(ExitCode.Ok, (await InitAsync("a")).ExitCode);
        Assert.Equal(ExitCode.Conflict, (await InitAsync("b")).ExitCode);
        Assert.Equal(ExitCode.Usage, (await InitAsync("a", "--registry", "localhost:2")).ExitCode);

        var changed = _rig.Store.Current.Secrets.Where(secret => secret.Version > 1).Select(secret => secret.Name);
        Assert.Equal(["monitor_alertmanager"], changed);
        Assert.EndsWith("# mine\n", await File.ReadAllTextAsync(file, Ct), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_that_are_older_than_the_stack_or_incomplete_need_a_reset()
    {
        await InitAsync("a", "--registry", Mirror);
        await InitAsync("b", "--registry", Mirror, "--reset");
        await File.AppendAllTextAsync(Path.Combine(_folder.FullName, "b", "rules.yml"), "# mine\n", Ct);
        Assert.Equal(ExitCode.Ok, (await InitAsync("b")).ExitCode);

        Assert.Equal(ExitCode.Conflict, (await InitAsync("a")).ExitCode);
        File.Delete(Path.Combine(_folder.FullName, "b", "rules.yml"));
        Assert.Equal(ExitCode.Conflict, (await InitAsync("b")).ExitCode);
        Assert.Equal(ExitCode.Ok, (await InitAsync("b", "--reset")).ExitCode);
    }

    [Fact]
    public async Task A_revoked_token_is_replaced()
    {
        await InitAsync("a", "--registry", Mirror);
        var revoked = _rig.Store.Current.Credentials.Single().Id;
        const string Other =
            $$"""{"kind":"token","name":"other","user":"{{MonitorStatus.User}}","lifeSeconds":60000000}""";
        (await _rig.SendAsync(HttpMethod.Post, "/v1/credentials", Other)).EnsureSuccessStatusCode().Dispose();
        await _rig.CallAsync(UserApi.RevokeCredential.Bind($"{revoked}"));

        await InitAsync("a");

        Assert.Single(_rig.Store.Current.Credentials, credential =>
            credential.Name == "prometheus" && credential.Id != revoked
        );
    }

    [Fact]
    public async Task Init_refuses_a_name_that_another_stack_has_taken()
    {
        const string Compose =
            "services: {web: {image: a, configs: [c]}}\nconfigs: {c: {content: x, name: monitor_ca}}";
        (await _rig.DeployAsync("shop", Compose)).EnsureSuccessStatusCode().Dispose();

        var result = await InitAsync("a", "--registry", Mirror);

        Assert.Equal(ExitCode.Conflict, result.ExitCode);
        Assert.Contains("stack shop", result.Error, StringComparison.Ordinal);
        Assert.Empty(_rig.Store.Current.Credentials);
    }

    private Task<CliResult> InitAsync(string folder, params string[] options) =>
        new CliRun { Clock = TimeProvider.System, ["GANTRY_HOST"] = $"unix://{_rig.SocketPath}" }.RunAsync([
            "monitor",
            "init",
            "--yes",
            "--dir",
            Path.Combine(_folder.FullName, folder),
            .. options,
        ]);
}
