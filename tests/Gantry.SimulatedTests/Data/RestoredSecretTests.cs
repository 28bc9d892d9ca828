using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Backups;

namespace Gantry.SimulatedTests.Data;

/// <summary>Generated secrets of a stack whose volumes were restored.</summary>
public sealed partial class RestoredSecretTests
{
    private const string Policy = "{backup: {schedule: 'off'}}";

    private static readonly string WithSecret =
        $"{Shop.Compose(Policy, "secrets: [key],")}\nsecrets: {{key: {{x-gantry: {{generate: 32}}}}}}";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restored_data_gets_no_new_secret_until_it_is_set_or_accepted(bool accepts)
    {
        await using var shop = await RestoreAsStagingAsync();
        var cluster = shop.Cluster;

        // The record of the restore must outlast the node's process.
        await cluster["one"].StopAsync();
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        var refused = await cluster.DeployAsync("staging", WithSecret, exitCode: ExitCode.Error);

        Assert.Contains("'gantry secret set key -p staging'", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("staging_key", await shop.RunAsync("secret ls"), StringComparison.Ordinal);
        cluster.Client.Input = "the earlier value";
        if (!accepts)
            await cluster.RunAsync("secret set key -p staging");
        await cluster.DeployAsync("staging", WithSecret, accepts ? AcceptRegex().Match(refused.Error).Value : "");
        Assert.Single(cluster.RunningContainers("staging_db"));
    }

    [Fact]
    public async Task A_command_from_the_file_generates_none_either()
    {
        await using var shop = await RestoreAsStagingAsync();
        shop.Cluster.WriteFile("compose.yaml", WithSecret);

        Assert.Matches(AcceptRegex(), await shop.RunAsync("run -p staging --detach db ls", ExitCode.Error));
    }

    [Fact]
    public async Task A_stack_that_runs_on_restored_data_and_one_without_any_get_a_generated_secret()
    {
        await using var shop = await RestoreAsStagingAsync();
        await shop.Cluster.DeployAsync("staging", Shop.Compose(Policy));

        await shop.Cluster.DeployAsync("staging", WithSecret);
        await shop.Cluster.DeployAsync("other", WithSecret);

        Assert.Matches("(?s)other_key.*staging_key", await shop.RunAsync("secret ls"));
    }

    [GeneratedRegex(@"--accept new-secret:staging_key@[0-9a-f]+")]
    private static partial Regex AcceptRegex();

    private static async Task<Shop> RestoreAsStagingAsync()
    {
        var shop = await Shop.StartAsync(Policy, nodes: 1);
        await shop.BackUpAsync();
        await shop.RunAsync("backup restore shop --as staging");
        return shop;
    }
}
