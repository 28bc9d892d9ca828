using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>Two clients deploy at once: both deploys begin before either is stored.</summary>
public sealed class SimultaneousDeployTests
{
    public static TheoryData<string, StackSpec> Contended =>
        new()
        {
            { "port 8080/tcp", Shop(Web(port: 8080)) },
            { "network shared", Shop(Web()) with { Networks = [new NetworkSpec("shared")] } },
            {
                "the route a.test/api",
                Shop(Web() with { Ingress = [new IngressRoute(80) { Hosts = ["a.test"], Paths = ["/api/"] }] })
            },
            { "volume data", Shop(Web()) with { Volumes = [new VolumeSpec("data")] } },
            {
                "address 10.9.0.7 of network lan",
                Shop(
                    Web() with
                    {
                        Container = new ContainerSpec("web:1")
                        {
                            Networks = [new NetworkAttachment("lan", []) { Ipv4Address = "10.9.0.7" }],
                        },
                    }
                ) with
                {
                    Networks = [new NetworkSpec("lan", External: true)],
                }
            },
        };

    [Theory]
    [MemberData(nameof(Contended))]
    public async Task Only_one_of_two_concurrently_deployed_stacks_gets_a_contested_resource(
        string claimed,
        StackSpec spec
    )
    {
        await using var rig = await ChangeRig.OpenAsync();
        var (first, second) = (rig.Store.Begin(), rig.Store.Begin());
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(Apply(first, spec));
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(Apply(second, spec with { Name = "blog" }));

        await rig.Store.CommitAsync(first, TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<StoreConflictException>(async () =>
            await rig.Store.CommitAsync(second, TestContext.Current.CancellationToken)
        );

        // The caller retries on the current state.
        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            Apply(rig.Store.Begin(), spec with { Name = "blog" })
        );
        Assert.Contains(claimed, rejected.Reason, StringComparison.Ordinal);
        Assert.Contains("'shop'", rejected.Reason, StringComparison.Ordinal);

        static StackChangeOutcome Apply(Transaction tx, StackSpec stack) =>
            ChangeRig
                .Deployer()
                .Apply(
                    new ChangeContext(tx, new Actor("ann"), default, IdGenerator.CreateSeeded(stack.Name.Length)),
                    new PreparedStackDeployment(stack, [], [], Prune: true, StackEtagPrecondition.None)
                );
    }

    [Fact]
    public async Task A_stack_cannot_claim_a_path_on_the_ingress_host_of_another_stack()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(CreateRoutedStack("/"));

        var outcome = ChangeRig
            .Deployer()
            .Apply(
                new ChangeContext(rig.Store.Begin(), new Actor("ann"), default, IdGenerator.CreateSeeded(7)),
                new PreparedStackDeployment(
                    CreateRoutedStack("/login") with
                    {
                        Name = "blog",
                    },
                    [],
                    [],
                    Prune: true,
                    StackEtagPrecondition.None
                )
            );

        Assert.Contains(
            "the host a.test",
            Assert.IsType<StackChangeOutcome.Rejected>(outcome).Reason,
            StringComparison.Ordinal
        );

        static StackSpec CreateRoutedStack(string path) =>
            Shop(Web() with { Ingress = [new IngressRoute(80) { Hosts = ["a.test"], Paths = [path] }] });
    }

    private static StackSpec Shop(params ServiceSpec[] services) => new("shop", services, [], []);

    private static ServiceSpec Web(int port = 0) =>
        new("web", new ContainerSpec("web:1")) { Ports = port == 0 ? [] : [new PublishedPort(80, port)] };
}
