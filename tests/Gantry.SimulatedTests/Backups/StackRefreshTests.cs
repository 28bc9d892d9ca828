using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Backups;

/// <summary><c>backup restore --as</c> into a stack that exists.</summary>
public sealed class StackRefreshTests
{
    private const string Refresh = "backup restore prod --as staging --yes";
    private const string Accepted = $"{Refresh} --accept replaced-data:staging";

    private const string Compose = """
        services:
          db: {image: 'sim:runs', volumes: ['data:/data'], secrets: [password, key]}
          web: {image: 'sim:runs', volumes: ['uploads:/data'], environment: {V: '${V:-}'}}
        volumes: {data: {}, uploads: {}}
        secrets: {password: {x-gantry: {generate: 32}}, key: {x-gantry: {stored: true}}}
        """;

    [Fact]
    public async Task Staging_gets_the_data_of_production_only_if_that_is_accepted_and_keeps_the_rest()
    {
        await using var cluster = await StartAsync();
        var password = Read(cluster, "staging_db", "/run/secrets/password");

        var refusal = (await cluster.RunAsync(Refresh, ExitCode.Error)).Error;
        Assert.Contains("--accept replaced-data:staging", refusal, StringComparison.Ordinal);
        Assert.Contains("add --copy-secrets", refusal, StringComparison.Ordinal);
        Assert.Equal("staging", Read(cluster, "staging_db", "/data/owner"));
        var refreshed = await cluster.RunAsync(Accepted);

        Assert.Equal(
            ["prod", "prod"],
            [Read(cluster, "staging_db", "/data/owner"), Read(cluster, "staging_web", "/data/owner")]
        );
        Assert.Equal("staging", Assert.Single(cluster.RunningContainers("staging_web")).GetVariable("V"));
        Assert.Contains("staging_data.stale-", (await cluster.RunAsync("volume ls")).Out, StringComparison.Ordinal);
        Assert.Contains("generated secret prod_password,", refreshed.Error, StringComparison.Ordinal);
        Assert.Equal(password, Read(cluster, "staging_db", "/run/secrets/password"));
    }

    [Fact]
    public async Task Both_stacks_learn_of_a_refresh_but_not_of_the_volumes_of_the_other()
    {
        await using var cluster = await StartAsync();

        await cluster.RunAsync(Accepted);

        var (prod, staging) = (await ListRestoresAsync("prod"), await ListRestoresAsync("staging"));
        Assert.DoesNotContain("staging", Assert.Single(prod), StringComparison.Ordinal);
        Assert.Contains("staging_data", Assert.Single(staging), StringComparison.Ordinal);

        async Task<IEnumerable<string>> ListRestoresAsync(string stack)
        {
            var viewer = await PageUser.CreateAsync(cluster, $"reads-{stack}", $"viewer:{stack}");
            var activity = await viewer.GetAsync(EventApi.ListActivity);
            return activity.Items.Where(item => item.Type == "backup.restore_started").Select(item => item.Message);
        }
    }

    [Fact]
    public async Task The_review_of_a_restore_corrects_a_path_as_the_container_sees_it()
    {
        await using var cluster = await StartAsync();

        var review = await new PageUser(cluster).ReviewAsync(
            BackupApi.Restore.Bind(new RestoreBackupRequest("prod_data") { Path = "/data/owner" })
        );

        Assert.Contains(review.Effects, effect => effect.EndsWith("has the path owner.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Only_generated_secrets_are_copied_and_the_refresh_can_be_repeated()
    {
        await using var cluster = await StartAsync();

        await cluster.RunAsync($"{Accepted} --copy-secrets");
        Assert.Single(cluster.RunningContainers("staging_db")).WriteFile("/data/owner", "changed");
        var second = await cluster.RunAsync(Accepted);

        Assert.Equal(
            Read(cluster, "prod_db", "/run/secrets/password"),
            Read(cluster, "staging_db", "/run/secrets/password")
        );
        Assert.Equal("staging", Read(cluster, "staging_db", "/run/secrets/key"));
        Assert.Equal("prod", Read(cluster, "staging_db", "/data/owner"));
        Assert.DoesNotContain("--copy-secrets", second.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_review_has_the_danger_and_offers_to_copy_the_secrets()
    {
        await using var cluster = await StartAsync();
        var admin = new PageUser(cluster);

        var review = await admin.ReviewAsync(BackupApi.Restore.Bind(new RestoreBackupRequest("prod", As: "staging")));
        var copying = PageUser.ToRequest(review.Alternative);
        var progress = await admin.FollowAsync(
            copying with
            {
                Path = $"{copying.Path}?accept={review.Dangers.Single().Name}",
            }
        );

        Assert.All(review.Effects.Append(review.Dangers[0].Message), text => Assert.DoesNotMatch("gantry | --", text));
        Assert.Equal((ChangeProgressState.Succeeded, "stacks/staging?tab=data"), (progress.State, progress.Page));
        Assert.Equal("prod", Read(cluster, "staging_db", "/data/owner"));
        Assert.Equal(
            Read(cluster, "prod_db", "/run/secrets/password"),
            Read(cluster, "staging_db", "/run/secrets/password")
        );
    }

    [Fact]
    public async Task A_stack_is_restored_in_place_after_the_step_that_its_refusal_offers()
    {
        await using var cluster = await StartAsync();
        var (admin, restore) = (new PageUser(cluster), BackupApi.Restore.Bind(new RestoreBackupRequest("prod")));

        var stop = (await admin.GetRefusalAsync(restore.AsReview())).NextStep?.Action;
        await cluster.RunAsync("stack stop prod");
        var progress = await admin.FollowAsync(restore);

        Assert.Equal((StackApi.Stop.Bind("prod").Path, true), (stop?.Path, stop?.IsPreparation));
        Assert.Equal(
            (ChangeProgressState.Succeeded, StackApi.Start.Bind("prod").Path),
            (progress.State, progress.NextStep?.Action?.Path)
        );
    }

    private static string Read(TestCluster cluster, string service, string path) =>
        Assert.Single(cluster.RunningContainers(service)).ReadFile(path);

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        foreach (var stack in (string[])["prod", "staging"])
        {
            cluster.Client.Input = stack;
            await cluster.RunAsync($"secret set key -p {stack}");
            await cluster.RunAsync($"env set -p {stack} V={stack} --yes");
            await cluster.DeployAsync(stack, Compose);
            foreach (var service in (string[])["db", "web"])
                Assert.Single(cluster.RunningContainers($"{stack}_{service}")).WriteFile("/data/owner", stack);
        }

        await cluster.RunAsync("backup run prod");
        return cluster;
    }
}
