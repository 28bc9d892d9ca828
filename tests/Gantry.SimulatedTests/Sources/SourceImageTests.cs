using Gantry.Compose.Projects;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Sources;

/// <summary>The images of a stack that follows a repository.</summary>
public sealed class SourceImageTests
{
    private const string Follows = "image_update: {action: deploy, schedule: '* * * * *'}";

    [Fact]
    public async Task New_images_are_one_release_that_waits_for_the_migration()
    {
        await using var shop = await StartAsync(
            $$$"""
            services:
              jobs: {image: 'jobs:main', x-gantry: { {{{Follows}}} }}
              queue: {image: 'app:main', x-gantry: {image_update: {action: deploy} }}
              web:
                image: app:main
                environment: {NAME: "{{.Service.Name}}"}
                x-gantry: {release: {pre_deploy: migrate}, {{{Follows}}} }
            """
        );
        var containers = shop.Cluster.ListContainerIds();

        shop.PushImage("app:main", "bad");
        shop.PushImage("jobs:main", "2");
        Assert.Equal("current", (await shop.CheckImagesAsync()).State);
        Assert.Equal(containers, shop.Cluster.ListContainerIds());

        shop.PushImage("app:main", "3");
        await shop.CheckImagesAsync();
        Assert.Equal("2 3 3", shop.DescribeImages());
        Assert.Equal(3, (await shop.Cluster.ListAsync<Deployment>("deployment ls")).Count);
    }

    [Theory]
    [InlineData("stack", "rollback")]
    [InlineData("service", "rollback")]
    [InlineData("stack", "pause")]
    public async Task A_commit_inherits_the_last_digest_that_worked(string scope, string failureAction)
    {
        var compose = $$"""
            services:
              web:
                image: app:main
                environment: [VERSION]
                deploy: {update_config: {failure_action: {{failureAction}} } }
                x-gantry: {release: {rollback: {{scope}} }, {{Follows}} }
            """;
        await using var shop = await StartAsync(compose);
        foreach (var content in (string[])["2", "bad"])
        {
            shop.PushImage("app:main", content);
            await shop.CheckImagesAsync();
        }

        await shop.Git.CommitAsync("harmless", [(".env", "VERSION=v2")]);
        Assert.Equal("current", (await shop.PollAsync()).State);
        Assert.Equal(("2", "1 v2"), (shop.DescribeImages(), shop.Cluster.ListVersions().Single()));

        shop.PushImage("app:main", "3");
        await shop.CheckImagesAsync();
        Assert.Equal("3", shop.DescribeImages());
    }

    [Fact]
    public async Task A_commit_waits_for_its_image_until_the_deadline()
    {
        await using var shop = await StartAsync("services: {web: {image: 'app:main'}}");
        var commit = await shop.Git.CommitAsync(
            "late",
            [("compose.yaml", "services: {web: {build: ., image: 'app:${GANTRY_COMMIT}'}}")]
        );
        Assert.Equal("waiting", (await shop.PollAsync()).State);
        Assert.Equal(["commit_waiting shop Overdue"], await shop.Cluster.ListConditionsAsync());

        shop.PushImage($"app:{commit}", "2");
        Assert.Equal(("current", "2"), ((await shop.PollAsync()).State, shop.DescribeImages()));

        await shop.Git.CommitAsync("never built", [("code", "3")]);
        await shop.PollAsync();
        await shop.Cluster.SkipAsync(TimeSpan.FromMinutes(25));
        Assert.Equal("waiting", (await shop.PollAsync()).State);
        await shop.Cluster.SkipAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(("refused", "2"), ((await shop.PollAsync()).State, shop.DescribeImages()));
    }

    [Fact]
    public async Task A_commit_that_waits_no_longer_asks_for_an_image_that_has_arrived()
    {
        await using var shop = await StartAsync("services: {web: {image: 'app:main'}}");
        await shop.Git.CommitAsync(
            "two",
            [("compose.yaml", "services: {web: {image: 'app:2'}, jobs: {image: 'jobs:2'}}")]
        );
        await shop.PollAsync();
        shop.PushImage("app:2", "2");
        await shop.PollAsync();
        var engine = shop.Cluster["one"].Engine;
        var before = engine.ServedManifests;

        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(before, engine.ServedManifests);
        shop.PushImage("jobs:2", "2");
        Assert.Equal("current", (await shop.PollAsync()).State);
    }

    [Fact]
    public async Task With_pull_policy_always_a_commit_waits_for_the_registry_and_takes_its_new_image()
    {
        await using var shop = await StartAsync("services: {web: {build: ., image: 'app:main', pull_policy: always}}");
        shop.Cluster["one"].Engine.AddRemoteImage("app:main", new SimulatedImage { PullError = "connection refused" });
        await shop.Git.CommitAsync("code", [("code", "2")]);
        Assert.Equal("waiting", (await shop.PollAsync()).State);

        shop.PushImage("app:main", "2");
        Assert.Equal(("current", "2"), ((await shop.PollAsync()).State, shop.DescribeImages()));

        await shop.Git.CommitAsync("faster than CI", [("code", "3")]);
        Assert.Equal("outdated", (await shop.PollAsync()).State);
    }

    [Fact]
    public async Task A_changed_build_context_is_outdated_until_the_image_changes_or_a_user_accepts_it()
    {
        await using var shop = await StartAsync("services: {web: {build: ., image: 'app:main'}}");
        await shop.Git.CommitAsync("docs", [(".dockerignore", "*.md"), ("README.md", "Hello")]);
        Assert.Equal("current", (await shop.PollAsync()).State);

        await shop.Git.CommitAsync("code", [("src/code", "2")]);
        Assert.Equal("outdated", (await shop.PollAsync()).State);
        await shop.Cluster.RunAsync("source sync shop");
        Assert.Equal(["build_outdated shop Overdue"], await shop.Cluster.ListConditionsAsync());

        shop.PushImage("app:main", "2");
        await shop.Cluster.RunAsync("stack redeploy shop");
        Assert.Equal(("current", "2"), ((await shop.PollAsync()).State, shop.DescribeImages()));

        await shop.Git.CommitAsync("license", [("LICENSE", "MIT")]);
        Assert.Equal("outdated", (await shop.PollAsync()).State);
        await shop.Cluster.RunAsync("source update shop --accept-images");
        Assert.Equal("current", (await shop.PollAsync()).State);
    }

    [Theory]
    [InlineData("*.md", "docs/a.md", false)]
    [InlineData("**/*.md", "docs/old/a.md", true)]
    [InlineData("**/*.md", "a.md", true)]
    [InlineData("/docs/", "docs/old/a.md", true)]
    [InlineData("* !src", "src/code", false)]
    [InlineData("* !src src/**/tests", "src/a/tests/b", true)]
    [InlineData("#code", "#code", false)]
    public void The_last_matching_pattern_of_dockerignore_decides(string patterns, string path, bool isExcluded) =>
        Assert.Equal(isExcluded, new DockerIgnoreFile(patterns.Split(' ')).Excludes(path));

    private static async Task<FollowedShop> StartAsync(string compose)
    {
        var shop = await FollowedShop.StartAsync();
        shop.PushImage("app:main", "1");
        shop.PushImage("jobs:main", "1");
        await shop.Git.CommitAsync("first", [("compose.yaml", compose)]);
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        return shop;
    }
}
