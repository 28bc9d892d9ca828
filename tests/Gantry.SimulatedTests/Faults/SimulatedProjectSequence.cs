using Gantry.SimulatedTests.Sources;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Faults;

/// <summary>A <see cref="ProjectSequence"/> in one process, where the stack also follows its repository and an image tag.</summary>
internal sealed class SimulatedProjectSequence(FollowedShop shop, int seed) : ProjectSequence(shop.Git, seed)
{
    private string _tag = "first";
    private bool _isFollowing;

    protected override string Compose =>
        $$$"""
            services:
              app:
                image: app
                environment: {VERSION: "${VERSION}", SLOT: "1"}
                healthcheck: &check {test: check, interval: 1s, retries: 1}
                volumes: ["./app:/app"]
                x-gantry: {release: {progress_deadline: 10s} }
              api: {image: "api:{{{_tag}}}"}
              web: {image: "web:main", healthcheck: *check, x-gantry: {image_update: {action: deploy, schedule: "* * * * *"}} }
            """;

    protected override Func<Task>[] Steps =>
        [.. base.Steps, FollowAsync, CommitReadmeAsync, CommitReadmeAsync, PushBadImageAsync, PushImageLateAsync];

    public static async Task RunAsync(int seed, int steps)
    {
        await using var shop = await FollowedShop.StartAsync(workers: 1);
        shop.PushImage("api:first", "first");
        shop.PushImage("web:main", "good");
        await new SimulatedProjectSequence(shop, seed).RunAsync(steps);
    }

    protected override async Task<(int ExitCode, string Text)> TryRunGantryAsync(string command)
    {
        var (code, output, error) = await shop.Cluster.TryRunAsync(command);
        return (code, output + error);
    }

    protected override Task<string> RunInContainerAsync(string script) =>
        Git.RunAsync($"cd {shop.Cluster.RunningContainers("shop_app").Single().Resolve("/app")}; {script}");

    protected override async Task ReleaseAsync(bool isBad)
    {
        if (!_isFollowing)
        {
            await base.ReleaseAsync(isBad);
            return;
        }

        // A source is held if the commit has returned to its last input, and a deploy by hand came in between.
        var source = await shop.PollAsync();
        if (source.State is "refused" or "held")
            await SubmitAsync("source sync shop", isBad);
        else
            Assert.True(
                source.State == (isBad ? "failed" : "current"),
                $"The source is {source.State}. {source.Problem}"
            );
        if (!isBad)
            await RecordReleaseAsync();
    }

    protected override async Task RollBackAsync()
    {
        await SettleAsync();
        await base.RollBackAsync();
        if (_isFollowing)
            await RunGantryAsync("source resume shop");
    }

    protected override Task RecreateAsync()
    {
        _isFollowing = false;
        return base.RecreateAsync();
    }

    /// <summary>Lets the source see a commit that was deployed by hand.</summary>
    private Task SettleAsync() => _isFollowing ? shop.PollAsync() : Task.CompletedTask;

    private async Task FollowAsync()
    {
        await CommitAsync();
        await SubmitAsync(shop.Follow);
        _isFollowing = true;
    }

    private Task EnsureFollowingAsync() => _isFollowing ? SettleAsync() : FollowAsync();

    private async Task CommitReadmeAsync()
    {
        await EnsureFollowingAsync();
        var containers = shop.Cluster.ListContainerIds();
        await Git.CommitAsync("readme", [("README", $"{Count}")]);
        await shop.PollAsync();
        Assert.Equal(containers, shop.Cluster.ListContainerIds());
    }

    private async Task PushBadImageAsync()
    {
        await EnsureFollowingAsync();
        shop.PushImage("web:main", $"bad{Count}");
        await shop.CheckImagesAsync();
        shop.PushImage("web:main", "good");
        Assert.Equal("good", GetImage("shop_web"));
    }

    private async Task PushImageLateAsync()
    {
        await EnsureFollowingAsync();
        if (HasOpenConflict)
            await FollowAsync();
        _tag = $"{Count}";
        await CommitAsync();
        Assert.Equal("waiting", (await shop.PollAsync()).State);
        shop.PushImage($"api:{_tag}", _tag);
        await ReleaseAsync(isBad: false);
        Assert.Equal(_tag, GetImage("shop_api"));
    }

    private string GetImage(string service) => shop.GetImageContent(shop.Cluster.RunningContainers(service).Single());
}
