using Gantry.Cli.Output;
using Gantry.Tests.Manager.Transport;

namespace Gantry.Tests.Cli.Commands.Services;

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

    private static async Task<CliResult> RunAsync(ApiRig rig, string command)
    {
        var result = await new CliRun { ["GANTRY_HOST"] = $"unix://{rig.SocketPath}" }.RunAsync(command.Split(' '));
        await rig.WaitUntilFinishedAsync();
        return result;
    }
}
