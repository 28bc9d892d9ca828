using Gantry.Cli.Output;
using Gantry.Manager.Features.Delivery.Sources;
using Gantry.Model.Api;
using Gantry.Testing;
using Gantry.Testing.Cli;

namespace Gantry.SimulatedTests.Sources;

/// <summary>What somebody who can push to a repository cannot do to the manager and the cluster.</summary>
public sealed class UntrustedRepositoryTests
{
    [Fact]
    public async Task A_repository_reads_no_file_and_no_variable_of_the_manager()
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.Cluster.WriteFile("outside/compose.yaml", "services: {web: {image: 'sim:runs'}}");
        shop.Cluster.WriteFile("outside/file", "A=private");
        var outside = shop.Cluster.GetClientPath("outside");
        const string Web = "services: {web: {image: 'sim:runs'";
        (string Compose, string Script)[] attempts =
        [
            ($"{Web}, env_file: {outside}/file}}}}", ""),
            ($"{Web}, env_file: link/file}}}}", $"ln -s {outside} link"),
            ($"{Web}, volumes: ['./link:/mnt:ro']}}}}", $"ln -s {outside} link"),
            ($"{Web}, secrets: [k]}}}}\nsecrets: {{k: {{file: '~/file'}}}}", $"echo HOME={outside} >.env"),
            ($"include: [{outside}/compose.yaml]", ""),
            ($"{Web}}}}}", $"ln -s {outside}/file .env"),
            ($"{Web}}}}}", $"echo COMPOSE_FILE={outside}/compose.yaml >.env"),
            ("", $"ln -sf {outside}/compose.yaml compose.yaml"),
        ];
        foreach (var (compose, script) in attempts)
        {
            await shop.Git.RunAsync("git rm -qrf .");
            await shop.Git.CommitAsync("compose", [("compose.yaml", compose)]);
            await shop.Git.RunAsync(script);
            await shop.Git.CommitAsync("attempt", []);

            Assert.Matches(
                "leads out of|outside the project",
                (await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error)).Error
            );
        }

        await shop.Git.RunAsync("git rm -qrf .");
        await shop.Git.CommitAsync(
            "variables",
            [("compose.yaml", $"{Web}, environment: [HOME, 'A=${{PATH:-unset}}']}}}}")]
        );
        await shop.Cluster.RunAsync(shop.Follow);
        var web = shop.Cluster.RunningContainers().Single();
        Assert.Equal((null, "unset"), (web.GetVariable("HOME"), web.GetVariable("A")));
    }

    [Fact]
    public async Task A_repository_is_a_deployer_of_its_stack_even_if_an_administrator_has_set_it_up()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Git.CommitAsync(
            "more",
            [("compose.yaml", "services: {web: {image: 'sim:runs', cap_add: [NET_ADMIN]}}")]
        );

        Assert.Contains("--allow 'cap_add=NET_ADMIN'", (await shop.PollAsync()).Problem, StringComparison.Ordinal);
        shop.AssertRuns("v1");

        await shop.Cluster.RunAsync($"{shop.Follow} --allow cap_add=NET_ADMIN");
        Assert.Single(shop.Cluster.RunningContainers());
    }

    [Fact]
    public async Task A_deployer_needs_a_rule_for_the_host_and_takes_the_rights_of_the_repository_along()
    {
        await using var shop = await FollowedShop.StartAsync();
        var cluster = shop.Cluster;
        await cluster.RunAsync("user create ana --role deployer:shop --no-password");
        var token = (await cluster.RunAsync("token create ci --user ana")).Out.Trim();
        var rule = $"git.host={shop.Git.Authority}";

        Assert.Contains(rule, (await RunAsAnaAsync(shop.Follow)).Error, StringComparison.Ordinal);
        Assert.Equal(0, shop.Git.Requests);
        await cluster.RunAsync($"user update ana --allow-add {rule}");
        Assert.Contains(
            "Only an operator",
            (await RunAsAnaAsync($"{shop.Follow} --allow privileged=true")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(ExitCode.Ok, (await RunAsAnaAsync(shop.Follow)).ExitCode);

        await cluster.RunAsync("user rm ana --yes");
        await cluster.RunAsync("user create ana --role deployer --no-password");
        await shop.PushAsync("v2");
        Assert.Contains("may no longer deploy", (await shop.PollAsync()).Problem, StringComparison.Ordinal);
        shop.AssertRuns("v1");

        await cluster.RunAsync("source update shop");
        Assert.Equal("current", (await shop.PollAsync()).State);
        shop.AssertRuns("v2");

        Task<CliResult> RunAsAnaAsync(string command) => shop.TryRunAsAsync(token, command);
    }

    [Fact]
    public async Task Revoking_the_token_that_has_set_up_a_source_pauses_it()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync("user create ana --role operator --no-password");
        var token = (await shop.Cluster.RunAsync("token create ci --user ana")).Out.Trim();
        await shop.TryRunAsAsync(token, shop.Follow);
        await shop.Cluster.RunAsync("source update shop --interval 30s");

        Assert.Contains(
            "source resume shop",
            (await shop.Cluster.RunAsync("token revoke ci")).Error,
            StringComparison.Ordinal
        );

        await shop.PushAsync("v2");
        Assert.Equal("paused", (await shop.PollAsync()).State);
        shop.AssertRuns("v1");
    }

    [Fact]
    public async Task A_deployer_cannot_choose_another_ref_for_the_rules_of_an_operator()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync($"{shop.Follow} --allow cap_add=NET_ADMIN");
        await shop.Cluster.RunAsync("user create ana --role deployer:shop --no-password");
        var token = (await shop.Cluster.RunAsync("token create ci --user ana")).Out.Trim();

        foreach (var change in (string[])["--ref main", "--allow pid=host"])
            Assert.Contains(
                "Only an operator",
                (await shop.TryRunAsAsync(token, $"source update shop {change}")).Error,
                StringComparison.Ordinal
            );
        Assert.Equal(ExitCode.Ok, (await shop.TryRunAsAsync(token, "source update shop --interval 30s")).ExitCode);
    }

    [Fact]
    public async Task A_branch_does_not_take_the_place_of_a_followed_tag()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Git.RunAsync("git tag live");
        await shop.Cluster.RunAsync($"{shop.Follow} --ref live");

        await shop.PushAsync("v2");
        await shop.Git.RunAsync("git branch live");
        Assert.Equal("current", (await shop.PollAsync()).State);
        await shop.Cluster.RunAsync("source sync shop");
        await shop.Cluster.RunAsync($"deploy blog --yes --git {shop.Git.GetUrl()} --ref live", ExitCode.Error);
        await shop.Git.RunAsync("git tag -d live");
        Assert.Equal("unreachable", (await shop.PollAsync()).State);
        shop.AssertRuns("v1");

        await shop.Cluster.RunAsync("source update shop --ref refs/heads/live");
        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task A_submodule_gets_the_token_only_with_a_rule()
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.Git.Token = "personal";
        shop.Cluster.WriteFile("token", "personal");
        await shop.Cluster.RunAsync($"{shop.Follow} --git-token-file token");
        await shop.Git.CommitAsync("lib", [("page", "")], "lib");
        await shop.Git.RunAsync("git -c protocol.file.allow=always submodule -q add ../lib lib");
        await shop.PushAsync("v2");

        var rule = $"--allow 'git.repository={shop.Git.Authority}/lib'";
        Assert.EndsWith(rule, (await shop.PollAsync()).Problem, StringComparison.Ordinal);
        shop.AssertRuns("v1");

        await shop.Cluster.RunAsync($"source update shop {rule}");
        await shop.PollAsync();
        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task A_submodule_behind_its_branch_is_fetched_from_a_server_that_offers_only_branches()
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.Git.UsesFirstProtocol = true;
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Git.CommitAsync("lib", [("page", "pinned")], "lib");
        await shop.Git.RunAsync("git -c protocol.file.allow=always submodule -q add ../lib lib");
        await shop.PushAsync("v2");
        await shop.Git.CommitAsync("later", [("page", "later")], "lib");

        Assert.Null((await shop.PollAsync()).Problem);
        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task Neither_a_submodule_nor_a_redirect_leads_to_a_host_that_is_not_allowed()
    {
        await using var shop = await FollowedShop.StartAsync();
        await using var other = await GitServer.StartAsync();
        var commit = await other.CommitAsync("lib", [("page", "")]);
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Git.RunAsync(
            $"git config -f .gitmodules submodule.lib.path lib; git config -f .gitmodules submodule.lib.url {other.GetUrl()}; git add .gitmodules; git update-index --add --cacheinfo 160000,{commit},lib; git commit -qm lib"
        );

        Assert.Contains($"git.host={other.Authority}", (await shop.PollAsync()).Problem, StringComparison.Ordinal);
        shop.Git.Redirect = $"http://{other.Authority}";
        Assert.Contains("redirects", (await shop.PollAsync()).Problem, StringComparison.Ordinal);
        Assert.Equal(0, other.Requests);

        shop.Git.Redirect = null;
        await shop.Cluster.RunAsync($"{shop.Follow} --allow git.host={other.Authority}");
        Assert.Equal("lib", (await shop.Cluster.GetAsync<SourceItem>("source inspect shop")).Commit?.Subject);
    }

    [Fact]
    public async Task A_commit_that_is_too_large_or_needs_a_build_is_refused()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Git.CommitAsync("build", [("compose.yaml", "services: {web: {build: .}}")]);
        Assert.Contains(
            "no node may build",
            (await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );

        // One small object under many names.
        await shop.Git.RunAsync(
            "blob=$(head -c 1M /dev/zero | git hash-object -w --stdin); seq -f \"100644 $blob\t%g\" 300 | git update-index --index-info; git commit -qm large"
        );
        Assert.Contains(
            "larger than 256 MiB",
            (await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("https://Git.example.com/team/shop.git", "git.example.com")]
    [InlineData("ssh://git@git.example.com:2222/shop", "git.example.com:2222")]
    [InlineData("git@git.example.com:team/shop.git", "git.example.com")]
    [InlineData("https://ana:password@git.example.com/shop", null)]
    [InlineData("http://git.example.com/shop", null)]
    [InlineData("file:///srv/shop", null)]
    [InlineData("/srv/shop", null)]
    [InlineData("git@-host:shop", null)]
    [InlineData("https://ana%3Asecret@host/shop", null)]
    [InlineData("https://ana%0A@host/shop", null)]
    [InlineData("ssh://other%2F@host/shop", null)]
    public void Only_https_and_ssh_addresses_without_a_password_are_accepted(string url, string? authority) =>
        Assert.Equal(authority, GitUrl.TryParse(url)?.Authority);
}
