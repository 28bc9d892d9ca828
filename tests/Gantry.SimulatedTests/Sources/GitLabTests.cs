using Gantry.Testing;

namespace Gantry.SimulatedTests.Sources;

/// <summary>The addresses and tokens that GitLab shows to its users.</summary>
public sealed class GitLabTests
{
    [Theory]
    [InlineData("gitlab+deploy-token-1", "gitlab+deploy-token-1")]
    [InlineData("gitlab+deploy-token-1", "gitlab%2Bdeploy-token-1")]
    [InlineData("ana@example.com", "ana%40example.com")]
    public async Task The_token_is_sent_with_the_user_name_of_the_url(string user, string inUrl)
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.Git.User = user;
        shop.Git.Token = "secret";
        shop.Cluster.WriteFile("token", "secret");

        await shop.Cluster.RunAsync(
            $"deploy shop --yes --git http://{inUrl}@{shop.Git.Authority}/shop --git-token-file token"
        );

        shop.AssertRuns("v1");
    }

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    public async Task The_address_from_the_browser_works_for_a_repository_and_its_submodules(string end)
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.Git.NeedsGitSuffix = true;
        await shop.Cluster.RunAsync($"{shop.Follow}{end}");
        var library = await shop.Git.CommitAsync("lib", [("page", "")], "lib");

        await shop.Git.RunAsync(
            $"""
            printf '[submodule "lib"]\npath = lib\nurl = ../lib\n' >.gitmodules
            git add .gitmodules; git update-index --add --cacheinfo 160000,{library},lib; git commit -qm 'with lib'
            """
        );

        var source = await shop.PollAsync();
        Assert.Null(source.Problem);
        Assert.Equal("with lib", source.Commit?.Subject);
    }

    [Fact]
    public async Task A_token_that_may_read_but_not_post_is_told_the_role_that_it_needs()
    {
        await using var shop = await FollowedShop.StartAsync();
        var api = new CommitStatusApi(isGitLab: true);
        shop.Git.Api = api;
        shop.Cluster.WriteFile("token", api.Token);
        await shop.Cluster.RunAsync($"{shop.Follow} --status-token-file token");
        api.Failure = 403;

        await shop.PushAsync("v2");

        Assert.Contains("Maintainer", (await shop.PollAsync()).StatusProblem, StringComparison.Ordinal);
    }
}
