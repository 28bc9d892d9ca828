using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

public sealed class DeployStackOperationTests
{
    [Fact]
    public async Task A_deploy_creates_a_revision_a_deployment_and_an_event()
    {
        await using var rig = await ChangeRig.OpenAsync();

        var created = Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));

        Assert.Equal(1, rig.State.FindStack("shop")?.Revision);
        Assert.Equal(DeploymentTrigger.Deploy, rig.State.Find(created.DeploymentId)?.Kind);
        var events = await rig.Store.ReadEventsAsync(new(default, 100), TestContext.Current.CancellationToken);
        Assert.Contains(events, e => e.Event is { Type: "stack.deployed", Actor: "ann", Stack: "shop" });
    }

    [Fact]
    public async Task A_deploy_message_is_stored_with_the_deployment_and_reported()
    {
        await using var rig = await ChangeRig.OpenAsync();

        var request = new PreparedStackDeployment(
            Shop(Web()),
            [],
            [],
            Prune: true,
            StackEtagPrecondition.None,
            "the new checkout"
        );
        var created = Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.ApplyAsync(context => ChangeRig.Deployer().Apply(context, request))
        );

        Assert.Equal("the new checkout", rig.State.Find(created.DeploymentId)?.Message);
        var events = await rig.Store.ReadEventsAsync(new(default, 100), TestContext.Current.CancellationToken);
        Assert.Contains(events, e => e.Event.Message == "ann deployed revision 1 of stack shop: the new checkout");
    }

    [Fact]
    public async Task Redeploying_unchanged_files_creates_nothing()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        var revision = rig.State.Revision;

        Assert.IsType<StackChangeOutcome.Unchanged>(await rig.DeployAsync(Shop(Web())));

        Assert.Equal(revision, rig.State.Revision);
    }

    [Fact]
    public async Task Redeploying_unchanged_files_waits_for_the_deployment_in_progress()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var first = Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));
        var begun = rig.State.Find(first.DeploymentId)!;
        await rig.Store.UpdateAsync(
            tx => tx.Put(begun with { State = DeploymentState.Running }),
            TestContext.Current.CancellationToken
        );

        var again = Assert.IsType<StackChangeOutcome.Unchanged>(await rig.DeployAsync(Shop(Web())));

        Assert.Equal(first.DeploymentId, again.UnderWay);
        Assert.Equal("shop is already up to date; its last deployment is still in progress.", again.Reason);
    }

    [Fact]
    public async Task Redeploying_unchanged_files_after_a_failed_deployment_waits_again()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var first = Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));
        var failed = rig.State.Find(first.DeploymentId)! with
        {
            State = DeploymentState.Failed,
            Reason = "It crashed.",
        };
        await rig.Store.UpdateAsync(tx => tx.Put(failed), TestContext.Current.CancellationToken);

        var again = Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));

        Assert.NotEqual(first.DeploymentId, again.DeploymentId);
        Assert.Equal(["shop has not changed since its last deployment, which failed: It crashed."], again.Warnings);
        Assert.Equal(1, rig.State.FindStack("shop")?.Revision);
    }

    [Fact]
    public async Task Redeploying_unchanged_files_drops_overrides_and_reports_them()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.ApplyAsync(c =>
            ScaleServiceOperation.Apply(c, rig.Service("web").Id, 4, ServiceEtagPrecondition.None)
        );

        var created = Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));

        string[] reported = ["shop_web: replicas 4 (set by scale or update) replaced by 1 from the compose file."];
        Assert.Equal(reported, rig.State.Find(created.DeploymentId)?.ReplacedOverrides);
        Assert.Equal(reported, created.Warnings);
        Assert.Equal(1, rig.Service("web").Spec.Replicas);
    }

    [Fact]
    public async Task An_override_that_now_matches_the_file_is_not_reported_as_dropped()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.ApplyAsync(c =>
            UpdateServiceOperation.Apply(
                c,
                rig.Service("web").Id,
                new ServiceUpdateRequest(Image: "web:2", EnvAdd: new Dictionary<string, string> { ["A"] = "1" }),
                ServiceEtagPrecondition.None
            )
        );

        var created = Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.DeployAsync(Shop(Web(image: "web:2")))
        );

        Assert.Equal(
            ["shop_web: variable A (set by scale or update) removed, because it is not in the compose file."],
            created.Warnings
        );
    }

    [Fact]
    public async Task Redeploying_unchanged_files_starts_a_stopped_stack()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.ApplyAsync(c => StopStackOperation.Stop(c, "shop", [], StackEtagPrecondition.None));
        Assert.True(rig.Service("web").IsStopped);

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));

        Assert.False(rig.State.FindStack("shop")?.IsStopped);
        Assert.False(rig.Service("web").IsStopped);
    }

    [Fact]
    public async Task A_port_published_by_another_stack_is_refused_and_the_owner_is_named()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web(port: 8080)) with { Name = "first" });

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(await rig.DeployAsync(Shop(Web(port: 8080))));

        Assert.Contains(
            "8080/tcp is already published by service 'first_web'",
            rejected.Reason,
            StringComparison.Ordinal
        );
        Assert.Null(rig.State.FindStack("shop"));
    }

    [Fact]
    public async Task A_stack_may_keep_its_own_ports()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web(port: 8080)));

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.DeployAsync(Shop(Web(port: 8080, image: "web:2")))
        );
    }

    [Theory]
    [InlineData(null, "127.0.0.1", true)]
    [InlineData("127.0.0.1", null, true)]
    [InlineData("192.0.2.1", "127.0.0.1", false)]
    public async Task A_port_that_Gantry_listens_on_is_refused(string? published, string? listens, bool isRefused)
    {
        await using var rig = await ChangeRig.OpenAsync();

        var outcome = await rig.DeployAsync(
            Shop(Web(port: 4000, hostIp: published)),
            null,
            new ServerListeningPort(4000, "tcp", listens, "the control API")
        );

        Assert.Equal(
            isRefused,
            outcome is StackChangeOutcome.Rejected { Reason: var reason }
                && reason.Contains("Gantry itself", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_service_gets_a_free_port_from_its_range_and_keeps_it()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var ranged = Web() with
        {
            Ports =
            [
                new PublishedPort(80) { ChosenFrom = new PublishedPortRange(8080, 8089) },
                new PublishedPort(81) { ChosenFrom = new PublishedPortRange(8080, 8089) },
            ],
        };

        await rig.DeployAsync(Shop(ranged, Web(port: 8080) with { Name = "fixed" }));
        Assert.Equal([8081, 8082], rig.Service("web").PublishedPorts.Select(p => p.Published).Order());
        var chosen = rig.Service("web").ChosenPorts;
        await rig.DeployAsync(Shop(ranged with { Container = new ContainerSpec("web:2") }));

        Assert.Equal(chosen, rig.Service("web").ChosenPorts);
    }

    [Theory]
    [InlineData(3990, 4000, true)]
    [InlineData(4001, 4010, false)]
    public async Task A_range_with_a_port_that_Gantry_listens_on_is_refused(int first, int last, bool isRefused)
    {
        await using var rig = await ChangeRig.OpenAsync();
        var web = Web() with { Ports = [new PublishedPort(80) { ChosenFrom = new PublishedPortRange(first, last) }] };

        var outcome = await rig.DeployAsync(
            Shop(web),
            null,
            new ServerListeningPort(4000, "tcp", null, "the control API")
        );

        Assert.Equal(
            isRefused,
            outcome is StackChangeOutcome.Rejected { Reason: var reason }
                && reason.Contains($"{first}-{last}/tcp: port 4000 is used by Gantry itself", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_load_balanced_port_on_an_IPv6_address_is_refused_by_name()
    {
        await using var rig = await ChangeRig.OpenAsync();

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(Shop(Web(port: 8080, hostIp: "::1")))
        );

        Assert.Contains("cannot publish ::1:8080->", rejected.Reason, StringComparison.Ordinal);
        Assert.Contains("mode: host", rejected.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_preference_that_is_not_a_valid_constraint_is_refused_by_name()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var placement = Placement.Anywhere with { Preferences = [new NodePreference("node.colour == red", 5)] };

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(Shop(Web() with { Placement = placement }))
        );

        Assert.Matches(@"'web': x-gantry\.prefer: .*unknown .*'node\.colour'", rejected.Reason);
    }

    [Fact]
    public async Task A_volume_of_another_stack_is_refused()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()) with { Name = "first", Volumes = [new VolumeSpec("data")] });

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(Shop(Web()) with { Volumes = [new VolumeSpec("data")] })
        );

        Assert.Contains("belongs to stack 'first'", rejected.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stack_is_not_changed_if_the_precondition_fails()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));

        var seen = StackETag.Compute(rig.Store.Current.FindStack("shop")!);

        Assert.IsType<StackChangeOutcome.PreconditionFailed>(
            await rig.DeployAsync(Shop(Web(image: "web:2")), new StackEtagPrecondition("7-00000000"))
        );
        Assert.IsType<StackChangeOutcome.PreconditionFailed>(
            await rig.DeployAsync(Shop(Web(image: "web:2")), new StackEtagPrecondition(MustBeNew: true))
        );
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.DeployAsync(Shop(Web(image: "web:2")), new StackEtagPrecondition(seen))
        );
    }

    [Fact]
    public async Task A_deploy_restores_a_stack_that_is_being_removed()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.Store.UpdateAsync(
            tx =>
                RemoveStackOperation.Apply(
                    new ChangeContext(tx, new Actor("ann"), default, Model.Ids.IdGenerator.CreateSeeded(3)),
                    "shop",
                    volumes: false,
                    StackEtagPrecondition.None
                ),
            TestContext.Current.CancellationToken
        );

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));

        Assert.False(rig.State.FindStack("shop")?.IsRemoved);
        Assert.False(rig.Service("web").IsRemoved);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Shop")]
    [InlineData("-shop")]
    [InlineData("shop.web")]
    [InlineData("shop\n")]
    public async Task A_name_that_cannot_be_used_is_refused(string name)
    {
        await using var rig = await ChangeRig.OpenAsync();

        Assert.IsType<StackChangeOutcome.Rejected>(await rig.DeployAsync(Shop(Web()) with { Name = name }));
    }

    [Fact]
    public async Task A_name_may_have_63_letters_and_no_more()
    {
        await using var rig = await ChangeRig.OpenAsync();

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.DeployAsync(Shop(Web()) with { Name = new string('a', 63) })
        );
        Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(Shop(Web()) with { Name = new string('a', 64) })
        );
    }

    [Fact]
    public async Task A_stored_deploy_with_a_taken_service_name_fails_without_stopping_other_stacks()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()) with { Name = "shop_eu" });

        // Earlier versions accepted such a revision.
        await rig.ApplyAsync(context =>
        {
            var outcome = ChangeRig
                .Deployer()
                .Apply(context, new(Shop(Web()), [], [], Prune: true, StackEtagPrecondition.None));
            var revision = context.Tx.State.FindStackRevision("shop", 1)!;
            context.Tx.Put(revision with { Services = [Web() with { Name = "eu_web" }] });
            return outcome;
        });
        await rig.DeployAsync(Shop(Web("web:2")) with { Name = "shop_eu" });

        Assert.Equal("web:2", Assert.Single(rig.State.Services).Container.Image);
        Assert.Contains(
            "shop_eu_web",
            Assert.Single(rig.State.GetDeployments("shop")).Reason,
            StringComparison.Ordinal
        );
    }

    private static StackSpec Shop(params ServiceSpec[] services) => new("shop", services, [], []);

    private static ServiceSpec Web(string image = "web:1", int port = 0, string? hostIp = null) =>
        new("web", new ContainerSpec(image)) { Ports = port == 0 ? [] : [new PublishedPort(80, port, HostIp: hostIp)] };
}
