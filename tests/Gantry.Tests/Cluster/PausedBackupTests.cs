using System.Formats.Tar;
using Gantry.Cli.Output;
using Gantry.Tests.Cluster.Simulation;

namespace Gantry.Tests.Cluster;

/// <summary>Scheduled backups with <c>pause: true</c> of a task that has two volumes.</summary>
[Collection(nameof(InProcess))]
public sealed class PausedBackupTests
{
    private const string Database = """
        services:
          db:
            image: sim:runs
            volumes: [data:/data, log:/log]
            x-gantry: {backup: {schedule: '@yearly', pause: true, keep: 1}}
        volumes: {data: {}, log: {}}
        """;

    [Fact]
    public async Task One_pause_covers_all_volumes_and_ends_before_they_are_stored()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Database);
        var (node, calls) = (cluster["one"], new List<string>());
        Write(node, "ahead");
        node.Engine.Gate.Fault = call =>
        {
            if (call.Operation is "pause container" or "resume container")
            {
                Write(node, $"before {call.Operation}");
                calls.Add($"{call.Operation}, {ListBackups(node).Length} stored");
            }

            return null;
        };

        await cluster.RunAsync("cluster backup run shop_db");

        Assert.Equal(["pause container, 0 stored", "resume container, 0 stored"], calls);
        Assert.Equal(["before pause container", "before pause container"], ListBackups(node).Select(ReadOrder));
        Assert.Empty(
            Directory.GetDirectories(node.Engine.VolumesFolder!, "gantry-snapshot*", SearchOption.AllDirectories)
        );
    }

    [Fact]
    public async Task A_backup_that_lacks_one_volume_displaces_nothing_and_its_retry_writes_all_again()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Database);
        var node = cluster["one"];
        Write(node, "first");
        await cluster.RunAsync("cluster backup run shop_db");
        var whole = ListBackups(node);
        var obstacle = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(whole[1])!, ".partial"));

        Write(node, "second");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await cluster.RunAsync("cluster backup run shop_db", ExitCode.Error);
        Assert.Equal(["first", "second", "first"], ListBackups(node).Select(ReadOrder));

        obstacle.Delete();
        Write(node, "third");
        var failed = ListBackups(node)[1];
        await cluster.SkipAsync(TimeSpan.FromMinutes(61));
        await cluster.AdvanceUntilAsync(() => !File.Exists(whole[1]));
        Assert.Equal(["third", "third"], ListBackups(node).Select(ReadOrder));
        Assert.False(File.Exists(failed), "The retry has saved newer data under the time of the failed attempt.");
    }

    [Fact]
    public async Task The_parts_of_failed_backups_do_not_break_up_a_whole_one()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Database.Replace("keep: 1", "keep: 2", StringComparison.Ordinal));
        var node = cluster["one"];
        Write(node, "whole");
        await cluster.RunAsync("cluster backup run shop_db");
        var whole = ListBackups(node);
        var obstacle = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(whole[1])!, ".partial"));
        await cluster.RunAsync("cluster backup run shop_db", ExitCode.Error);

        obstacle.Delete();
        await cluster.RunAsync("cluster backup run shop_db");

        Assert.All(whole, file => Assert.True(File.Exists(file), file));
    }

    [Fact]
    public async Task A_command_warns_if_the_pause_lasts_until_the_backup_is_stored()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:runs', volumes: ['data:/d']}}\nvolumes: {data: {driver_opts: {type: tmpfs, device: tmpfs}}}"
        );

        var backup = await cluster.RunAsync("volume backup shop_data --pause --max-pause 20s");

        Assert.Contains(
            "stay paused until the backup is stored, for at most 20 s",
            backup.Error,
            StringComparison.Ordinal
        );
        Assert.Contains("volume.long_pause", (await cluster.RunAsync("events")).Out, StringComparison.Ordinal);
    }

    private static void Write(TestNode node, string order)
    {
        File.WriteAllText(node.GetVolumePath("shop_data", "order"), order);
        File.WriteAllText(node.GetVolumePath("shop_log", "order"), order);
    }

    private static string[] ListBackups(TestNode node) =>
        [.. Directory.GetFiles(node.Settings.DataDirectory, "*.tar", SearchOption.AllDirectories).Order()];

    private static string ReadOrder(string backup)
    {
        using var archive = new TarReader(File.OpenRead(backup));
        archive.GetNextEntry();
        using var order = new StreamReader(archive.GetNextEntry()!.DataStream!);
        return order.ReadToEnd();
    }
}
