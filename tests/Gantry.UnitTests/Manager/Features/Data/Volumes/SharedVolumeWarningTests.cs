using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Data.Volumes;

public sealed class SharedVolumeWarningTests
{
    [Theory]
    [InlineData("rw", true)]
    [InlineData("ro", false)]
    public async Task A_deploy_warns_if_another_stack_writes_to_its_volume(string mode, bool isWarned)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(VolumeApi.Create.Bind(new("data")));
        (await rig.DeployAsync("one", Compose("rw"))).EnsureSuccessStatusCode().Dispose();
        await rig.WaitUntilAsync(state => state.GetServices("one").Any());

        using var response = await rig.DeployAsync("two", Compose(mode), "?dryRun=true");

        var plan = await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        Assert.Equal(isWarned, plan.Warnings.Any(w => w.Contains("two_db and one_db", StringComparison.Ordinal)));

        static string Compose(string mode) =>
            $"services: {{db: {{image: db:1, volumes: ['data:/data:{mode}']}}}}\nvolumes: {{data: {{external: true}}}}";
    }
}
