using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Cli.Commands.Apps.Services;

/// <summary><c>gantry service update</c> for a service without a compose file, with the real API.</summary>
public sealed class ServiceUpdateTests
{
    [Theory]
    [InlineData("--label-add tier=web --no-resolve-image", ExitCode.Usage)]
    [InlineData("--replicas 2", ExitCode.Error)]
    public async Task Removing_an_unknown_variable_is_refused_and_changes_nothing(string options, int exitCode)
    {
        await using var rig = await ApiRig.StartAsync();
        await RunAsync(rig, "service create -d --no-resolve-image --name app --env MODE=test web:1");

        var refused = await RunAsync(rig, $"service update app -d {options} --env-rm MOOD");

        Assert.Equal(exitCode, refused.ExitCode);
        Assert.Contains("MOOD", refused.Error, StringComparison.Ordinal);
        Assert.Single(rig.Store.Current.Deployments);
        Assert.Equal(ExitCode.Ok, (await RunAsync(rig, $"service update app -d {options} --env-rm MODE")).ExitCode);
        Assert.Empty(rig.Store.Current.FindService("app", "app")!.Spec.Container.Environment);
    }

    [Theory]
    [InlineData("config", "source=site,target=/site")]
    [InlineData("env", "MODE=a=b")]
    [InlineData("mount", "type=volume,source=data,target=/data")]
    [InlineData("network", "name=back,alias=db")]
    [InlineData("publish", "8000-8002:80-82")]
    [InlineData("secret", "source=login,target=password")]
    [InlineData("ulimit", "nofile=1000:2000")]
    public async Task What_an_update_has_added_is_removed_in_the_same_words(string option, string value)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(SecretApi.Put(SecretKind.Config).Bind("site", new([1])));
        await rig.CallAsync(SecretApi.Put(SecretKind.Secret).Bind("login", new([1])));
        await rig.CallAsync(NetworkApi.Create.Bind(new("back")));
        await RunAsync(rig, "service create -d --no-resolve-image --name app web:1");
        var before = await ReadSpecAsync();

        await RunAsync(rig, $"service update app -d --no-resolve-image --{option}-add {value}");
        Assert.NotEqual(before, await ReadSpecAsync());
        var removed = await RunAsync(rig, $"service update app -d --no-resolve-image --{option}-rm {value}");

        Assert.True(removed.ExitCode == ExitCode.Ok, removed.Error);
        Assert.Equal(before, await ReadSpecAsync());

        async Task<string> ReadSpecAsync() => (await RunAsync(rig, "stack config --deployed app")).Out;
    }

    [Theory]
    [InlineData("config", "source=site,target=/a/app.conf", "source=site,target=/b/app.conf")]
    [InlineData("secret", "login", "source=login,target=password")]
    [InlineData("publish", "8000:82", "8000-8002:80-82")]
    public async Task An_update_does_not_remove_an_entry_that_is_only_similar(
        string option,
        string present,
        string named
    )
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(SecretApi.Put(SecretKind.Config).Bind("site", new([1])));
        await rig.CallAsync(SecretApi.Put(SecretKind.Secret).Bind("login", new([1])));
        await RunAsync(rig, $"service create -d --no-resolve-image --name app --{option} {present} web:1");

        var refused = await RunAsync(rig, $"service update app -d --no-resolve-image --{option}-rm {named}");

        Assert.Contains("no such entry", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret_env: {PASSWORD: login}")]
    [InlineData("ingress: {host: a.test, port: 80, basic_auth: login}")]
    public async Task An_update_keeps_a_secret_that_is_not_mounted(string use)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(SecretApi.Put(SecretKind.Secret).Bind("app_users", new([1])));
        var request = ApiRig.Compose(
            "services: {app: {image: web:1, x-gantry: {"
                + use
                + "}}}\nsecrets: {login: {name: app_users, external: true}}"
        ) with
        {
            Origin = StackOrigin.Service,
        };
        await rig.CallAsync(StackApi.Deploy.Bind("app", request));
        await rig.WaitUntilFinishedAsync();

        var result = await RunAsync(rig, "service update app -d --no-resolve-image --label-add tier=web");

        Assert.True(result.ExitCode == ExitCode.Ok, result.Error);
        var config = await RunAsync(rig, "stack config --deployed app");
        Assert.Contains("name: app_users", config.Out, StringComparison.Ordinal);
    }

    private static async Task<CliResult> RunAsync(ApiRig rig, string command)
    {
        var result = await new CliRun { ["GANTRY_HOST"] = $"unix://{rig.SocketPath}" }.RunAsync(command.Split(' '));
        await rig.WaitUntilFinishedAsync();
        return result;
    }
}
