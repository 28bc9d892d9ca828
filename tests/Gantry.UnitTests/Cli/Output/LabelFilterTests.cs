using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Testing;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Cli.Output;

/// <summary>Labels, from the command that sets them through the real API to <c>--filter label=…</c>.</summary>
public sealed class LabelFilterTests : IAsyncLifetime
{
    private const string Deploy = "deploy shop --detach --resolve-image never";
    private const string CreateService = "service create -d --no-resolve-image --name app --label tier=web web:1";
    private const string CreateUser = "user create bob --role viewer --no-password";
    private const string Certificate = "own --cert cert.pem --key key.pem";
    private const string Login = "registry login r.example -u ann --password-stdin";

    private const string Compose = """
        services:
          web:
            image: web:1
            deploy: {labels: {route: web}}
            x-gantry: {ingress: {host: a.test, port: 80}}
          nightly:
            image: web:1
            deploy: {labels: {job: web}}
            x-gantry: {cron: {schedule: '@yearly'}}
        """;

    private readonly TempFolder _folder = new();
    private ApiRig _rig = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();

        // A worker that accepts a registry login answers with nothing.
        _rig.Worker = ScriptedWorker.AcceptLogins;
        var certificate = TestCertificate.Create("a.test");
        _folder.Write("cert.pem", certificate.Chain);
        _folder.Write("key.pem", certificate.Key);
        _folder.Write("compose.yaml", Compose);
        await RunAsync("user create ann --role admin --no-password");
    }

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("node ls", "node label n1 tier=web")]
    [InlineData("node top", "node label n1 tier=web")]
    [InlineData("ingress ls", "node label n1 tier=web")]
    [InlineData("node token ls", "node token create --label tier=web")]
    [InlineData("stack ls", $"{Deploy} --label tier=web")]
    [InlineData("stack ls", CreateService)]
    [InlineData("service ls", CreateService)]
    [InlineData("stack services app", CreateService)]
    [InlineData("ps app", CreateService)]
    [InlineData("job ls", Deploy, "job")]
    [InlineData("cron ls", Deploy, "job")]
    [InlineData("ingress routes", Deploy, "route")]
    [InlineData("volume ls", "volume create files --label tier=web")]
    [InlineData("network ls", "network create back --label tier=web")]
    [InlineData("secret ls", "secret create one key.pem --label tier=web")]
    [InlineData("config ls", "config create one cert.pem --label tier=web")]
    [InlineData("certificate ls", $"certificate create {Certificate} --label tier=web")]
    [InlineData("registry ls", $"{Login} --label tier=web")]
    [InlineData("user ls", $"{CreateUser} --label tier=web")]
    [InlineData("group ls", "group create team --role viewer --label tier=web")]
    [InlineData("token ls", "token create ci --label tier=web")]
    [InlineData("key ls", "key create ci --label tier=web")]
    public async Task Every_list_finds_an_object_by_its_label(string list, string create, string key = "tier")
    {
        await RunAsync(create);

        Assert.Equal(
            (1, 1, 0, 0),
            (
                await CountAsync(list, key),
                await CountAsync(list, $"{key}=web"),
                await CountAsync(list, $"{key}=db"),
                await CountAsync(list, "other")
            )
        );
    }

    [Theory]
    [InlineData("stack ls", Deploy, Deploy)]
    [InlineData("certificate ls", $"certificate create {Certificate}", $"certificate update {Certificate}")]
    [InlineData("registry ls", Login, Login)]
    [InlineData("user ls", CreateUser, "user update bob --role deployer")]
    [InlineData("group ls", "group create team --role viewer", "group update team --role deployer")]
    public async Task An_update_keeps_replaces_or_removes_the_labels(string list, string create, string update)
    {
        await RunAsync($"{create} --label first");

        await RunAsync(update);
        Assert.Equal(1, await CountAsync(list, "first"));

        await RunAsync($"{update} --label second");
        Assert.Equal((0, 1), (await CountAsync(list, "first"), await CountAsync(list, "second")));

        await RunAsync($"{update} --label ''");
        Assert.Equal(0, await CountAsync(list, "second"));
    }

    [Fact]
    public async Task New_labels_on_a_stack_replace_no_task()
    {
        await RunAsync(Deploy);
        var before = await RunAsync("ps -q");

        await RunAsync($"{Deploy} --label tier=web");

        Assert.Equal(before, await RunAsync("ps -q"));
    }

    [Fact]
    public async Task A_login_that_is_sent_with_a_deploy_leaves_the_labelled_one_of_the_cluster_alone()
    {
        await RunAsync($"{Login} --label tier=web");
        var request = ApiRig.Compose(Compose);
        request = request with
        {
            Bundle = request.Bundle with { RegistryLogins = [new("r.example", "bob", "another")] },
            ResolveImage = ImageTagResolutionMode.Never,
        };

        using var response = await _rig.SendAsync(StackApi.Deploy.Bind("shop", request));

        Assert.Equal("ann\n", await RunAsync("registry ls --filter label=tier=web --format {{.Username}}"));
    }

    [Theory]
    [InlineData(Deploy)]
    [InlineData($"certificate create {Certificate}")]
    [InlineData(Login)]
    [InlineData(CreateUser)]
    [InlineData("group create team --role viewer")]
    [InlineData("token create ci")]
    [InlineData("node token create")]
    public async Task A_label_that_is_too_long_is_refused(string create)
    {
        var result = await TryRunAsync($"{create} --label tier={new string('x', 257)}");

        Assert.Equal(ExitCode.Error, result.ExitCode);
        Assert.Contains("256", result.Error, StringComparison.Ordinal);
    }

    private async Task<int> CountAsync(string list, string label) =>
        (await RunAsync($"{list} -q --filter label={label}")).Count(c => c == '\n');

    private async Task<string> RunAsync(string command)
    {
        var result = await TryRunAsync(command);
        Assert.True(result.ExitCode == ExitCode.Ok, $"{command}: {result}");
        await _rig.WaitUntilFinishedAsync();
        return result.Out;
    }

    private Task<CliResult> TryRunAsync(string command) =>
        new CliRun(home: _folder.Path) { Input = "password", ["GANTRY_HOST"] = $"unix://{_rig.SocketPath}" }.RunAsync([
            .. command.Split(' ').Select(word => word.Trim('\'')),
        ]);
}
