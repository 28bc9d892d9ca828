using System.Net;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>Many clients send a deploy of the same stack at once.</summary>
public sealed class ConcurrentDeployTests
{
    [Fact]
    public async Task Clients_that_deploy_one_stack_at_once_get_a_revision_each_and_the_last_one_wins()
    {
        const int Clients = 12;
        await using var rig = await ApiRig.StartAsync();

        var answers = await Task.WhenAll(
            Enumerable.Range(0, Clients).Select(n => rig.CallAsync(StackApi.Deploy.Bind("shop", Compose(n))))
        );

        var revisions = answers.Select(a => rig.Store.Current.Find(a.DeploymentId!.Value)!.ToRevision).ToList();
        Assert.Equal(Enumerable.Range(1, Clients), revisions.Order());
        Assert.Equal(Clients, rig.Store.Current.FindStack("shop")!.Revision);
        await rig.WaitUntilAsync(state =>
            state.Tasks.Where(task => task.IsLive).ToList() is [{ IsInService: true } only]
            && state.FindRevision(only.ServiceId, only.Revision)!.Container.Image == $"app:{revisions.IndexOf(Clients)}"
        );
    }

    [Fact]
    public async Task Exactly_one_of_several_deploys_based_on_the_same_revision_succeeds()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        var seen = ("If-Match", await rig.GetETagAsync("/v1/stacks/shop"));

        var statuses = await Task.WhenAll(Enumerable.Range(0, 50).Select(DeployAsync));

        Assert.Equal([HttpStatusCode.Accepted], statuses.Where(status => status != HttpStatusCode.PreconditionFailed));

        async Task<HttpStatusCode> DeployAsync(int tag)
        {
            using var response = await rig.DeployAsync("shop", Compose(tag), "", seen);
            return response.StatusCode;
        }
    }

    private static DeployRequest Compose(int tag) => ApiRig.Compose($"services: {{web: {{image: 'app:{tag}'}}}}");
}
