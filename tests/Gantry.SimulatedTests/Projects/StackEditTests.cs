using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;

namespace Gantry.SimulatedTests.Projects;

/// <summary>What the forms of a stack's page send, and how that meets the folder or the repository that the stack comes from.</summary>
public sealed class StackEditTests
{
    private const string Shop = """
        name: shop
        services:
          web:
            image: sim:runs
          db:
            image: sim:runs
            volumes: [data:/data]
        volumes: {data: {}}

        """;

    private const string Question = "changed in the web UI";

    private static readonly StackEditRequest Hourly = new("db", BackupSchedule: "@hourly");

    [Fact]
    public async Task The_next_deploy_from_the_folder_asks_before_it_undoes_a_change()
    {
        await using var cluster = await StartAsync();
        var edit = await EditAsync(cluster, Hourly);
        Assert.Contains(edit.Warnings, warning =>
            warning.Contains(cluster.Client.WorkingDirectory, StringComparison.Ordinal)
        );
        await cluster.RunAsync("env set UNUSED=1");

        var script = await cluster.RunAsync("up", ExitCode.Usage);
        Assert.Contains("services.db.x-gantry.backup.schedule", script.Error, StringComparison.Ordinal);
        (cluster.Client.IsTerminal, cluster.Client.Input) = (true, "n\n");
        await cluster.RunAsync("up", ExitCode.Error);
        Assert.Equal("@hourly", await ReadScheduleAsync(cluster));

        cluster.Client.Input = "y\n";
        await cluster.RunAsync("up");
        Assert.Equal(BackupSettings.Nightly, await ReadScheduleAsync(cluster));
        cluster.Client.IsTerminal = false;
        await cluster.RunAsync("up");
    }

    [Fact]
    public async Task A_folder_that_has_the_change_in_another_layout_is_not_asked_now_or_later()
    {
        await using var cluster = await StartAsync();
        await EditAsync(cluster, Hourly);

        foreach (var schedule in (string[])["@hourly", "@weekly"])
        {
            cluster.WriteFile(
                "compose.yaml",
                Shop.Replace("[data:/data]", $"[data:/data]\n    x-gantry: {{backup: {{schedule: \"{schedule}\"}}}}")
            );
            Assert.DoesNotContain(Question, (await cluster.RunAsync("up")).Error, StringComparison.Ordinal);
            Assert.Equal(schedule, await ReadScheduleAsync(cluster));
        }
    }

    [Fact]
    public async Task A_deploy_of_another_service_neither_asks_nor_forgets_the_change()
    {
        await using var cluster = await StartAsync();
        await EditAsync(cluster, Hourly);

        await cluster.RunAsync("up web");

        Assert.Equal("@hourly", await ReadScheduleAsync(cluster));
        Assert.Contains(Question, (await cluster.RunAsync("up", ExitCode.Usage)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_that_was_rolled_back_is_not_asked_about()
    {
        await using var cluster = await StartAsync();
        await EditAsync(cluster, Hourly);

        await cluster.RunAsync("rollback");

        Assert.DoesNotContain(Question, (await cluster.RunAsync("up")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stack_from_git_gets_the_lines_to_commit_and_is_not_changed()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Git.CommitAsync("shop", [("compose.yaml", Shop)]);
        await shop.Cluster.RunAsync(shop.Follow);
        var request = StackApi.Edit.Bind("shop", Hourly);

        var preview = await shop.Cluster.CallAsync(request.AsDryRun());
        var refusal = await Assert.ThrowsAsync<ApiException>(() => shop.Cluster.CallAsync(request));

        Assert.Contains("+++ b/compose.yaml", preview.Diff, StringComparison.Ordinal);
        Assert.Contains("+        schedule: '@hourly'", preview.Diff, StringComparison.Ordinal);
        Assert.Contains("Commit the change", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(BackupSettings.Nightly, await ReadScheduleAsync(shop.Cluster));
    }

    [Fact]
    public async Task A_service_gets_a_stored_secret_as_a_variable()
    {
        await using var cluster = await StartAsync();
        cluster.Client.Input = "s3cret";
        await cluster.RunAsync("secret set API_KEY -p shop");

        await EditAsync(cluster, new("web", Secret: new("API_KEY", IsVariable: true)));

        await cluster.AdvanceUntilAsync(() =>
            cluster.RunningContainers().Exists(container => container.GetVariable("API_KEY") == "s3cret")
        );
    }

    [Fact]
    public async Task A_pasted_env_file_is_stored_without_what_only_a_client_reads()
    {
        await using var cluster = await StartAsync();

        await ImportAsync("# Production\nexport A='one two'\nCOMPOSE_PROFILES=debug\n");
        var refusal = await Assert.ThrowsAsync<ApiException>(() => ImportAsync("B=1\nC=\"open\n"));

        Assert.Contains("closing quote", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("A=\"one two\"\n", (await cluster.RunAsync("env ls")).Out);

        Task ImportAsync(string text) =>
            cluster.CallAsync(StackApi.ChangeVariables.Bind("shop", new() { EnvFile = text }));
    }

    [Fact]
    public async Task A_host_points_here_only_with_an_address_of_a_node()
    {
        await using var cluster = await StartAsync();
        foreach (var host in (string[])[cluster["one"].Address, "198.51.100.7"])
            await EditAsync(cluster, new("web", new(host, 80)));

        var report = await cluster.CallAsync(StackApi.CheckDomains.Bind("shop"));

        Assert.Equal([DomainStatus.Here, DomainStatus.Elsewhere], report.Domains.Select(domain => domain.State));
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", Shop);
        await cluster.RunAsync("up");
        return cluster;
    }

    private static async Task<StackChangeResponse> EditAsync(TestCluster cluster, StackEditRequest edit)
    {
        var response = await cluster.CallAsync(StackApi.Edit.Bind("shop", edit));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        return response;
    }

    private static async Task<string?> ReadScheduleAsync(TestCluster cluster) =>
        (await cluster.CallAsync(StackApi.GetStatus.WithQuery("stack", "shop")))
            .Stacks[0]
            .Services.Single(service => service.Name == "db")
            .BackupSchedule;
}
