using Gantry.Manager.Dispatch;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>Tests which tasks the manager allows their worker to restart.</summary>
public sealed class LocalRestartPolicyTests
{
    [Theory]
    [InlineData("{image: a:1}", true)]
    [InlineData("{image: a:1, restart: on-failure}", true)]
    [InlineData("{image: a:1, restart: 'no'}", false)]
    [InlineData("{image: a:1, restart: on-failure, deploy: {mode: replicated-job}}", false)]
    [InlineData(
        "{image: a:1, restart: on-failure}, b: {image: b:1, depends_on: {a: {condition: service_completed_successfully}}}",
        false
    )]
    public async Task Workers_may_restart_services_but_no_jobs(string service, bool isAllowed)
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", $"services: {{a: {service}}}")).EnsureSuccessStatusCode();
        await rig.WaitUntilAsync(state => state.Tasks.Any(t => t.Service == "a"));

        var deployed = rig.Store.Current;
        var assigned = AssignedTaskMapper.CreateTask(deployed, deployed.Tasks.First(t => t.Service == "a"))!;

        Assert.Equal(isAllowed, assigned.LocalRestartPolicy is not null);
    }
}
