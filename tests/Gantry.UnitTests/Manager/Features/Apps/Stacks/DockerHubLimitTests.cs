using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>Checks for new images count as pulls from Docker Hub.</summary>
public sealed class DockerHubLimitTests
{
    [Theory]
    [InlineData("app", "*/15 * * * *", false, true)]
    [InlineData("app", "*/15 * * * *", true, false)]
    [InlineData("app", "*/5 * * * *", true, true)]
    [InlineData("app", "@hourly", false, false)]
    [InlineData("ghcr.io/acme/app", "*/15 * * * *", false, false)]
    public async Task A_deploy_warns_if_the_checks_of_all_stacks_exceed_the_limit(
        string image,
        string schedule,
        bool hasLogin,
        bool warns
    )
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Worker = command => ScriptedWorker.ResolveImages(command, $"sha256:{new string('1', 64)}");
        if (hasLogin)
            (
                await rig.SendAsync(
                    HttpMethod.Put,
                    "/v1/registries/docker.io",
                    """{"username":"ann","password":"secret"}"""
                )
            )
                .EnsureSuccessStatusCode()
                .Dispose();

        var isFrequent = schedule == "*/5 * * * *";
        Assert.False(await WarnsAsync("blog", images: isFrequent ? 2 : 3));
        Assert.Equal(warns, await WarnsAsync("shop", images: 2));

        async Task<bool> WarnsAsync(string stack, int images)
        {
            var services = Enumerable
                .Range(1, images)
                .Select(i => $"s{i}: {{image: '{image}:{i}', x-gantry: {{image_update: {{schedule: '{schedule}'}}}}}}");
            using var response = await rig.DeployAsync(stack, $"services: {{{string.Join(", ", services)}}}");
            var body = await response
                .EnsureSuccessStatusCode()
                .Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            return body.Contains($"{(isFrequent ? 288 : 120)} times in 6 hours", StringComparison.Ordinal);
        }
    }
}
