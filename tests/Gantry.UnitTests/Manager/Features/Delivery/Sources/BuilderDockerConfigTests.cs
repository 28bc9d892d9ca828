using System.Text;
using System.Text.Json.Nodes;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Model.Stacks;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Changes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Store;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Delivery.Sources;

/// <summary>Which of the logins for a registry a build gets.</summary>
public sealed class BuilderDockerConfigTests
{
    private const string Denied = "Get \"https://ghcr.io/v2/\": denied: denied";

    [Theory]
    [InlineData(null, null, "cluster:secret")]
    [InlineData(Denied, null, "stack:secret")]
    [InlineData("unauthorized: incorrect username or password", Denied, null)]
    [InlineData("login attempt to https://ghcr.io/v2/ failed with status: 403 Forbidden", Denied, null)]
    [InlineData("x509: certificate signed by unknown authority", null, "cluster:secret")]
    public async Task A_build_gets_no_login_that_the_registry_refuses(
        string? toCluster,
        string? toStack,
        string? expected
    )
    {
        var ct = TestContext.Current.CancellationToken;
        await using var rig = await ChangeRig.OpenAsync();
        await rig.Store.UpdateAsync(tx => tx.Put(new SampleObjects().Node("n1")), ct);
        var time = new ManualTime();
        var nodes = ScriptedWorker.CreateClient(
            rig.Store,
            (_, command) =>
                new NodeCommandResponse
                {
                    Problem = ((NodeCommand.CheckLogin)command).Login.Username == "cluster" ? toCluster : toStack,
                },
            time
        );
        RegistryLogin[] logins = [new("ghcr.io", "cluster", "secret"), new("ghcr.io", "stack", "secret")];

        var config = JsonNode.Parse(await new BuilderDockerConfig(logins, nodes, time).FormatAsync(ct))!;

        var auth = (string?)config["auths"]!["ghcr.io"]?["auth"];
        Assert.Equal(expected, auth is null ? null : Encoding.UTF8.GetString(Convert.FromBase64String(auth)));
    }
}
