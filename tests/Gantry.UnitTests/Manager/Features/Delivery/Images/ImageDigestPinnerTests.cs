using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

/// <summary>Tests which image a deploy pins for each tag resolution mode.</summary>
public sealed class ImageDigestPinnerTests
{
    private const string One = "sha256:1111";
    private const string Two = "sha256:2222";

    [Fact]
    public async Task A_new_service_is_pinned_to_the_registry_digest_from_the_start()
    {
        await using var rig = await ChangeRig.OpenAsync();

        await rig.DeployAsync(
            Shop(Web("r.example:5000/team/web:1")),
            ImageTagResolutionMode.Always,
            Found("r.example:5000/team/web:1", One)
        );

        Assert.Equal($"r.example:5000/team/web@{One}", Revision(rig).ImageIdentity);
    }

    [Fact]
    public async Task A_service_already_running_the_registry_digest_is_unchanged()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.PinAsync("web", $"web@{One}");

        Assert.IsType<StackChangeOutcome.Unchanged>(
            await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One))
        );
    }

    [Fact]
    public async Task A_new_digest_for_the_tag_creates_one_revision_and_resolving_again_changes_nothing()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.PinAsync("web", $"web@{One}");

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", Two))
        );

        Assert.Equal((2, $"web@{Two}"), (rig.Service("web").Revision, Revision(rig).ImageIdentity));
        Assert.IsType<StackChangeOutcome.Unchanged>(
            await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", Two))
        );
    }

    [Fact]
    public async Task A_resolved_digest_is_kept_until_the_image_name_changes()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));

        Assert.IsType<StackChangeOutcome.Unchanged>(await rig.DeployAsync(Shop(Web())));
        await rig.DeployAsync(Shop(Web(variable: "other")));
        Assert.Equal($"web@{One}", Revision(rig).ImageIdentity);
        await rig.DeployAsync(Shop(Web("web:2")));
        Assert.Null(Revision(rig).ImageIdentity);
    }

    [Fact]
    public async Task A_resolved_digest_is_kept_even_before_the_first_reconcile()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));

        var unlooked = await rig.Store.UpdateAsync(
            tx =>
            {
                var context = new ChangeContext(tx, new Actor("ann"), default, Model.Ids.IdGenerator.CreateSeeded(3));
                var found = new PreparedStackDeployment(Shop(Web()), [], [], Prune: true, StackEtagPrecondition.None)
                {
                    ResolveImage = ImageTagResolutionMode.Always,
                    Images = new ImageLookupResults(Found("web:1", Two), []),
                };
                ChangeRig.Deployer().Apply(context, found);
                return ChangeRig
                    .Deployer()
                    .Apply(
                        context,
                        found with
                        {
                            ResolveImage = ImageTagResolutionMode.Changed,
                            Images = ImageLookupResults.None,
                        }
                    );
            },
            TestContext.Current.CancellationToken
        );

        Assert.IsType<StackChangeOutcome.Unchanged>(unlooked);
    }

    [Fact]
    public async Task A_resolved_digest_is_kept_for_a_service_temporarily_omitted_from_the_files()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var other = new ServiceSpec("other", new ContainerSpec("other:1"));
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));
        await rig.DeployAsync(Shop(other), ImageTagResolutionMode.Changed, prune: false);

        await rig.DeployAsync(Shop(other, Web()));

        Assert.Equal((1, $"web@{One}"), (rig.Service("web").Revision, Revision(rig).ImageIdentity));
    }

    [Fact]
    public async Task An_image_that_cannot_be_resolved_is_unchanged()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));

        Assert.IsType<StackChangeOutcome.Unchanged>(
            await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("other:1", Two))
        );
    }

    [Fact]
    public async Task A_service_changed_for_another_reason_runs_the_registry_digest_instead_of_a_local_image()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.PinAsync("web", $"web@{One}");

        await rig.DeployAsync(Shop(Web(variable: "other")), ImageTagResolutionMode.Always, Found("web:1", One));

        Assert.Equal($"web@{One}", Revision(rig).ImageIdentity);
    }

    [Fact]
    public async Task Switching_image_resolution_off_and_on_creates_no_new_revision()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Never)
        );
        Assert.Equal((1, true), (rig.Service("web").Revision, rig.Service("web").Spec.ImageByName));

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(await rig.DeployAsync(Shop(Web())));
        Assert.Equal((1, false), (rig.Service("web").Revision, rig.Service("web").Spec.ImageByName));
    }

    [Fact]
    public async Task Resolving_after_running_by_name_creates_a_revision_despite_an_earlier_pin()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()));
        await rig.PinAsync("web", $"web@{One}");
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Never);

        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));

        Assert.Equal((2, $"web@{One}"), (rig.Service("web").Revision, Revision(rig).ImageIdentity));
    }

    [Fact]
    public async Task An_image_set_by_service_update_does_not_inherit_the_previous_digest()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));

        await UpdateAsync("web:9");
        Assert.Null(Revision(rig).ImageIdentity);

        await UpdateAsync("web:1");
        Assert.Equal((1, $"web@{One}"), (rig.Service("web").Revision, Revision(rig).ImageIdentity));

        async Task UpdateAsync(string image) =>
            await rig.ApplyAsync(c =>
                UpdateServiceOperation.Apply(
                    c,
                    rig.Service("web").Id,
                    new ServiceUpdateRequest(Image: image),
                    ServiceEtagPrecondition.None
                )
            );
    }

    [Fact]
    public async Task A_forced_update_keeps_the_resolved_digest()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One));

        await rig.ApplyAsync(c =>
            UpdateServiceOperation.Apply(
                c,
                rig.Service("web").Id,
                new ServiceUpdateRequest(Force: true),
                ServiceEtagPrecondition.None
            )
        );

        Assert.Equal((2, $"web@{One}"), (rig.Service("web").Revision, Revision(rig).ImageIdentity));
        Assert.IsType<StackChangeOutcome.Unchanged>(
            await rig.DeployAsync(Shop(Web()), ImageTagResolutionMode.Always, Found("web:1", One))
        );
    }

    [Theory]
    [InlineData("web:1", PullPolicy.Missing, true)]
    [InlineData("web:1", PullPolicy.Always, true)]
    [InlineData("web:1", PullPolicy.Never, false)]
    [InlineData("web@sha256:1111", PullPolicy.Missing, false)]
    [InlineData("web:1@sha256:1111", PullPolicy.Missing, false)]
    public async Task No_registry_is_queried_for_images_that_need_no_resolution(
        string image,
        PullPolicy policy,
        bool isAsked
    )
    {
        await using var rig = await ChangeRig.OpenAsync();
        var spec = Web(image) with { Container = new ContainerSpec(image) { PullPolicy = policy } };

        await rig.DeployAsync(Shop(spec), ImageTagResolutionMode.Always, Found(image, Two));

        Assert.Equal(
            (isAsked, isAsked),
            (
                ImageDigestPinner.CanQueryRegistry(spec, new Dictionary<string, string>()),
                Revision(rig).ImageIdentity is not null
            )
        );
    }

    private static Dictionary<string, string> Found(string image, string digest) => new() { [image] = digest };

    private static ServiceRevision Revision(ChangeRig rig) =>
        rig.State.FindRevision(rig.Service("web").Id, rig.Service("web").Revision)!;

    private static StackSpec Shop(params ServiceSpec[] services) => new("shop", services, [], []);

    private static ServiceSpec Web(string image = "web:1", string variable = "one") =>
        new("web", new ContainerSpec(image) { Environment = new Dictionary<string, string> { ["A"] = variable } });
}
