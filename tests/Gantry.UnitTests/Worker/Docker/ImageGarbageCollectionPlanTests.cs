using Gantry.Model.Services;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class ImageGarbageCollectionPlanTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 2, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Yesterday = Now - TimeSpan.FromHours(24);

    private static readonly ImageSummary Image = new()
    {
        Id = "sha256:1",
        RepoTags = ["team/app:v1"],
        RepoDigests = ["team/app@sha256:a"],
    };
    private static readonly PulledImage Pulled = new("sha256:1", ["team/app:v1", "team/app@sha256:a"], Yesterday);

    [Fact]
    public void A_pulled_image_unused_for_a_day_is_removed() => Assert.Equal([Image], Plan([Pulled]).ToRemove);

    [Fact]
    public void An_image_used_within_a_day_is_kept_unless_the_disk_is_full()
    {
        var recent = Pulled with { LastUsed = Yesterday + TimeSpan.FromSeconds(1) };

        Assert.Empty(Plan([recent]).ToRemove);
        Assert.Equal([Image], Plan([recent], isDiskFull: true).ToRemove);
    }

    [Fact]
    public void An_image_that_Gantry_did_not_pull_is_never_removed() =>
        Assert.Empty(Plan([], isDiskFull: true).ToRemove);

    [Fact]
    public void An_image_used_by_any_container_is_kept_even_for_a_stopped_or_foreign_container()
    {
        var foreign = new ContainerSummary
        {
            Id = "c1",
            State = "exited",
            ImageId = Image.Id,
        };

        var plan = Plan([Pulled], containers: [foreign], isDiskFull: true);

        Assert.Empty(plan.ToRemove);
        Assert.Equal([Image.Id], plan.Used);
    }

    [Theory]
    [InlineData("team/app:v1")]
    [InlineData("docker.io/team/app:v1")]
    [InlineData("team/app@sha256:a")]
    [InlineData("team/app:v1@sha256:a")]
    [InlineData("sha256:1")]
    public void An_image_referenced_by_a_retained_revision_is_kept(string reference)
    {
        var plan = Plan([Pulled], keep: [reference], isDiskFull: true);

        Assert.Empty(plan.ToRemove);
        Assert.Equal([Image.Id], plan.Used);
    }

    [Fact]
    public void An_image_tagged_by_others_is_no_longer_managed() =>
        Assert.Empty(
            Plan([Pulled], images: [Image with { RepoTags = ["team/app:v1", "mine:1"] }], isDiskFull: true).ToRemove
        );

    [Fact]
    public void Images_that_are_gone_are_forgotten() => Assert.Equal(["sha256:1"], Plan([Pulled], images: []).Gone);

    [Fact]
    public void The_least_recently_used_image_is_removed_first()
    {
        var other = new ImageSummary { Id = "sha256:0", RepoTags = ["other:1"] };
        var older = new PulledImage("sha256:0", ["other:1"], Yesterday - TimeSpan.FromDays(1));

        Assert.Equal(
            ["sha256:0", "sha256:1"],
            Plan([Pulled, older], images: [Image, other]).ToRemove.Select(i => i.Id)
        );
    }

    [Theory]
    [InlineData("nginx", "nginx:latest")]
    [InlineData("docker.io/library/nginx:1", "nginx:1")]
    [InlineData("index.docker.io/team/app:2", "team/app:2")]
    [InlineData("127.0.0.1:5000/library/app", "127.0.0.1:5000/library/app:latest")]
    [InlineData("app:1@sha256:a", "app@sha256:a")]
    [InlineData("sha256:abc", "sha256:abc")]
    public void References_are_compared_as_the_engine_lists_them(string reference, string familiar) =>
        Assert.Equal(familiar, ImageReferenceParser.ToFamiliarName(reference));

    [Fact]
    public void An_image_is_removed_by_all_its_names_or_by_id_if_it_has_none()
    {
        Assert.Equal(["team/app:v1"], ImageGarbageCollectionPlan.GetNamesToRemove(Image));
        Assert.Equal(
            ["sha256:1"],
            ImageGarbageCollectionPlan.GetNamesToRemove(Image with { RepoTags = ["<none>:<none>"] })
        );
        Assert.Equal(
            ["a@sha256:a", "b@sha256:a"],
            ImageGarbageCollectionPlan.GetNamesToRemove(
                Image with
                {
                    RepoTags = [],
                    RepoDigests = ["a@sha256:a", "b@sha256:a"],
                }
            )
        );
        Assert.Equal(
            ["a:1", "b@sha256:a"],
            ImageGarbageCollectionPlan.GetNamesToRemove(
                Image with
                {
                    RepoTags = ["a:1"],
                    RepoDigests = ["a@sha256:a", "b@sha256:a"],
                }
            )
        );
    }

    [Theory]
    [InlineData("sha256:a gantry.local/shop/web:a", "gantry.local/preview/web:a gantry.local/preview/web:b")]
    [InlineData("sha256:a gantry.local/shop/web:a sha256:b", "gantry.local/preview/web:a")]
    [InlineData("sha256:a", "")]
    public void A_shared_image_loses_the_tags_that_no_revision_needs(string keep, string untagged)
    {
        string[] tags = ["gantry.local/shop/web:a", "gantry.local/preview/web:a", "gantry.local/preview/web:b"];

        var plan = Plan([Pulled with { References = tags }], [Image with { RepoTags = tags }], keep: keep.Split(' '));

        Assert.Equal(untagged, string.Join(' ', plan.ToUntag));
    }

    private static ImageGarbageCollectionPlan Plan(
        PulledImage[] pulled,
        ImageSummary[]? images = null,
        ContainerSummary[]? containers = null,
        string[]? keep = null,
        bool isDiskFull = false
    ) => ImageGarbageCollectionPlan.Create(pulled, images ?? [Image], containers ?? [], keep ?? [], isDiskFull, Now);
}
