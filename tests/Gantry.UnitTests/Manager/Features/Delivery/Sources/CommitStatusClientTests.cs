using Gantry.Manager.Features.Delivery.Sources;

namespace Gantry.UnitTests.Manager.Features.Delivery.Sources;

/// <summary>Where the APIs of git servers have a repository.</summary>
public sealed class CommitStatusClientTests
{
    [Theory]
    [InlineData("https://github.com/acme/shop.git", "https://api.github.com/repos/acme/shop")]
    [InlineData("git@github.com:acme/shop.git", "https://api.github.com/repos/acme/shop")]
    [InlineData("https://ana@gitlab.com/acme/web/shop/", "https://gitlab.com/api/v4/projects/acme%2Fweb%2Fshop")]
    [InlineData("https://example.com:3000/git/acme/shop.git", "https://example.com:3000/git/api/v1/repos/acme/shop")]
    [InlineData("ssh://git@example.com:2222/acme/shop.git", "https://example.com/api/v1/repos/acme/shop")]
    [InlineData("https://example.com/acme/shop", "https://example.com/api/v3/repos/acme/shop")]
    public void The_api_follows_from_the_url_of_the_repository(string repository, string api) =>
        Assert.Contains(CommitStatusClient.ListCandidates(GitUrl.TryParse(repository)!), candidate =>
            new Uri(candidate.RepositoryUrl).AbsoluteUri == api
        );
}
