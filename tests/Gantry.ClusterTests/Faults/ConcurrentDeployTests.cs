using System.Net;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Faults;

[Trait(Area.Name, Area.Tasks)]
public sealed class ConcurrentDeployTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task Clients_that_deploy_one_stack_at_once_get_a_revision_each_and_the_last_one_wins()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("race");
        const int Clients = 12;

        var answers = await Task.WhenAll(
            Enumerable
                .Range(1, Clients)
                .Select(n => _server.Api.TryDeployAsync(stack, Composes.Sleeper(tag: $"{n}"), ct))
        );
        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "race is in service",
            ct
        );

        Assert.All(answers, a => Assert.True(a.IsAccepted, ServerApi.Describe(a.Problem)));
        var deployments = await Task.WhenAll(
            answers.Select(a => _server.Api.DeploymentAsync(a.Change!.DeploymentId!.Value, ct))
        );
        Assert.Equal(Enumerable.Range(1, Clients), deployments.Select(d => d.ToRevision).Order());
        var last = deployments.Select((d, n) => (d.ToRevision, Tag: n + 1)).MaxBy(d => d.ToRevision);
        Assert.Equal(Clients, (await _server.Api.GetStacksAsync(ct)).Items.Single(s => s.Name == stack).Revision);
        var running = await _server.Cluster.InspectAsync(
            (await _server.Cluster.GetRunningAsync(stack, ct)).Single().Id,
            ct
        );
        Assert.Contains($"TAG={last.Tag}", running.Config.Env ?? []);
    }

    [Fact]
    public async Task Exactly_one_of_several_deploys_based_on_the_same_revision_succeeds()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("matched");
        await _server.DeployAndWaitAsync(stack, Composes.Sleeper(tag: "first"), ct);

        var seen = await _server.Api.TagAsync(stack, ct);

        var answers = await Task.WhenAll(
            Enumerable
                .Range(1, 50)
                .Select(n => _server.Api.TryDeployAsync(stack, Composes.Sleeper(tag: $"{n}"), ct, seen))
        );

        Assert.Single(answers, a => a.IsAccepted);
        Assert.All(answers.Where(a => !a.IsAccepted), a => Assert.Equal(HttpStatusCode.PreconditionFailed, a.Status));
    }
}
