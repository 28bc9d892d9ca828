using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Jobs;

/// <summary>
/// The container of <c>gantry run</c> is kept for its output, but is no part of the stack once it has ended.
/// </summary>
public sealed class FinishedCommandTests
{
    [Fact]
    public async Task A_finished_command_is_listed_as_a_job_but_not_with_services_tasks_or_users_of_a_volume()
    {
        await using var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync("shop", "services: {web: {image: web:1, volumes: ['data:/d']}}\nvolumes: {data: }")
        ).Dispose();
        await rig.WaitUntilFinishedAsync();

        using var started = await rig.SendAsync(JobApi.RunOnce.Bind("shop_web", new(["true"])));
        var run = await ApiRig.ReadAsync(started, ApiJsonContext.Default.JobRun);
        await rig.WaitUntilAsync(state => state.FindRun(run.ServiceId, run.Number) is { HasFinished: true });

        var json = ApiJsonContext.Default;
        Assert.Equal(["web"], (await rig.CallAsync(ServiceApi.List)).Items.Select(s => s.Name));
        Assert.Equal(["web"], (await rig.CallAsync(TaskApi.List)).Items.Select(t => t.Service));
        Assert.Equal(["shop_web"], Assert.Single((await rig.CallAsync(VolumeApi.List)).Items).UsedBy);
        Assert.Equal(1, (await rig.CallAsync(StackApi.Get.Bind("shop"))).Services);
        Assert.Single((await rig.CallAsync(TaskApi.List.WithQuery("service", $"{run.ServiceId}"))).Items);
        Assert.Single((await rig.CallAsync(JobApi.List)).Items);
    }
}
