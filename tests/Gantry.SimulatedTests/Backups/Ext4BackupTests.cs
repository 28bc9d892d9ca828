using System.IO.MemoryMappedFiles;
using System.Security.Cryptography;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Testing;
using Gantry.Worker.Volumes.Files;

namespace Gantry.SimulatedTests.Backups;

/// <summary>Backups on a real ext4 file system of 32 MiB.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class Ext4BackupTests : IAsyncLifetime
{
    private const int MostOfTheDisk = 16 << 20;

    private Ext4Disk _disk = null!;

    private string Disk => _disk.Folder;

    public async ValueTask InitializeAsync() => _disk = await Ext4Disk.MountAsync(mebibytes: 32);

    public ValueTask DisposeAsync() => _disk.DisposeAsync();

    [Fact]
    public async Task Without_room_for_a_copy_two_passes_save_the_moment_of_the_pause_also_of_a_mapped_file()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', pause: true, volumes: [data]}}",
            nodes: 1,
            volumesFolder: Disk
        );
        await shop.RunAsync("backup configure --volumes off");
        await File.WriteAllBytesAsync(
            shop.Home.GetVolumePath("shop_data", "ballast"),
            new byte[MostOfTheDisk],
            TestContext.Current.CancellationToken
        );
        await using var file = File.Open(
            shop.Home.GetVolumePath("shop_data", "order"),
            FileMode.Open,
            FileAccess.ReadWrite,
            FileShare.ReadWrite
        );
        using var mapping = MemoryMappedFile.CreateFromFile(
            file,
            null,
            0,
            MemoryMappedFileAccess.ReadWrite,
            HandleInheritability.None,
            leaveOpen: true
        );
        using var page = mapping.CreateViewAccessor();

        // The worker inspects a volume just before it decides whether that is idle.
        shop.Home.Engine.Gate.Duration = _ =>
        {
            Directory.SetLastWriteTimeUtc(shop.Home.GetVolumePath("shop_data", ""), DateTime.UnixEpoch);
            return TimeSpan.Zero;
        };
        shop.Home.Engine.Gate.Fault = call =>
        {
            // The second write finds the page dirty, and so changes no time of the file.
            if (call.Operation is "pause container" or "resume container")
                page.Write(0, (byte)call.Operation[0]);
            return null;
        };

        await shop.BackUpAsync();
        Assert.Equal("pirst", await shop.RunAsync("backup cat shop_data order"));
        shop.Home.Engine.Gate.Fault = _ => null;
        await shop.BackUpAsync();

        Assert.Equal("rirst", await shop.RunAsync("backup cat shop_data order"));
        Assert.Equal(2, Directory.GetFiles($"{shop.Repository}/snapshots").Length);
        Assert.Contains("volume.long_pause", await shop.RunAsync("events"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_room_for_a_copy_the_default_backup_fails_and_pauses_nothing()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1, volumesFolder: Disk);
        await File.WriteAllBytesAsync(
            shop.Home.GetVolumePath("shop_data", "ballast"),
            new byte[MostOfTheDisk],
            TestContext.Current.CancellationToken
        );
        var wasPaused = false;
        shop.Home.Engine.Gate.Fault = call =>
        {
            wasPaused |= call.Operation == "pause container";
            if (call.Operation == "inspect volume")
                shop.Write("busy");
            return null;
        };

        await DefaultBackupTests.PassNightAsync(shop.Cluster);

        Assert.False(wasPaused);
        Assert.Contains("backup_failed shop_db Failed", await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_backup_that_cannot_read_the_repository_is_not_followed_by_one_that_succeeds()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}", nodes: 1, volumesFolder: Disk);
        await shop.BackUpAsync();
        foreach (var pack in Directory.GetFiles($"{shop.Repository}/data", "*", SearchOption.AllDirectories))
            File.Delete(pack);

        await shop.RunAsync("backup run shop_db", ExitCode.Error);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Contains(
            "is damaged",
            await shop.RunAsync("backup run shop_db", ExitCode.Error),
            StringComparison.Ordinal
        );
        Assert.All(await shop.Cluster.ListAsync<VolumeItem>("volume ls"), volume => Assert.Null(volume.BackedUpAt));
    }

    [Fact]
    public async Task An_archive_that_does_not_fit_changes_nothing()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1, volumesFolder: Disk);
        var ballast = shop.Home.GetVolumePath("shop_data", "ballast");
        await File.WriteAllBytesAsync(
            ballast,
            RandomNumberGenerator.GetBytes(MostOfTheDisk),
            TestContext.Current.CancellationToken
        );
        await shop.RunAsync("volume backup shop_data data.tar --pause");
        shop.Write("second");

        var refusal = await shop.RunAsync("volume restore shop_data data.tar --force --yes", ExitCode.Error);

        Assert.Contains("there is room for only", refusal, StringComparison.Ordinal);
        Assert.Equal(["second", "second"], Shop.Read(shop.Home));

        await shop.RunAsync("volume restore other data.tar --node one --yes", ExitCode.Error);
        Assert.Equal(Shop.Volumes, Shop.ListVolumes(shop.Home));

        File.Delete(ballast);
        await shop.RunAsync("volume restore shop_data data.tar --force --yes");
        Assert.Equal(["first", "second"], Shop.Read(shop.Home));
    }

    [Fact]
    public async Task A_stale_copy_that_a_restore_would_keep_does_not_count_as_room()
    {
        await using var shop = await Shop.StartAsync("{}", volumesFolder: Disk);
        await File.WriteAllBytesAsync(
            shop.Home.GetVolumePath("shop_data", "ballast"),
            RandomNumberGenerator.GetBytes(MostOfTheDisk),
            TestContext.Current.CancellationToken
        );
        await shop.RunAsync("volume backup shop_data data.tar --pause");
        await shop.RunAsync("volume move shop_data --to one");

        var refusal = await shop.RunAsync("volume restore shop_data data.tar --node two --yes", ExitCode.Error);

        Assert.Contains("there is room for only", refusal, StringComparison.Ordinal);
        Assert.Equal(["first", "first"], Shop.Read(shop.Home));
    }

    [Fact]
    public async Task Idle_volumes_are_saved_without_a_pause_unless_they_change_meanwhile()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', pause: true, keep: 1}}",
            nodes: 1,
            volumesFolder: Disk
        );
        await BackUpWhenIdleAsync(shop);
        Assert.Equal("first", await shop.RunAsync("backup cat shop_data order"));

        // The first volume has been read by then, and the second one has not.
        using var watcher = new FileSystemWatcher($"{shop.Repository}/snapshots") { EnableRaisingEvents = true };
        watcher.Created += (_, _) =>
        {
            watcher.EnableRaisingEvents = false;
            shop.Write("second");
        };
        await shop.BackUpAsync();

        Assert.Equal("second", await shop.RunAsync("backup cat shop_data order"));
        Assert.Equal("second", await shop.RunAsync("backup cat shop_log order"));
        Assert.Equal(2, Directory.GetFiles($"{shop.Repository}/snapshots").Length);
    }

    [Fact]
    public async Task A_second_backup_copies_only_changed_files_also_if_they_keep_their_size_and_time()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', volumes: [data]}}",
            nodes: 1,
            volumesFolder: Disk
        );
        var ct = TestContext.Current.CancellationToken;
        var (order, ballast) = (shop.Home.GetVolumePath("shop_data", "order"), new string('b', MostOfTheDisk));
        await File.WriteAllTextAsync(shop.Home.GetVolumePath("shop_data", "ballast"), ballast, ct);
        await File.WriteAllTextAsync(shop.Home.GetVolumePath("shop_data", "late"), "early", ct);
        await BackUpWhenIdleAsync(shop);
        var longPauses = await shop.RunAsync("events --filter type=volume.long_pause");
        var modifiedAt = DateTime.UnixEpoch;
        string? content = null;
        shop.Home.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "pause container")
                File.WriteAllText(shop.Home.GetVolumePath("shop_data", "late"), "later");
            // Also keeps the volume from being idle.
            if (call.Operation == "inspect volume")
            {
                File.WriteAllText(order, content);
                File.SetLastWriteTimeUtc(order, modifiedAt);
            }

            return null;
        };

        foreach (var next in (string[])["aaaaa", "bbbbb"])
        {
            content = next;
            await shop.BackUpAsync();
            Assert.Equal(next, await shop.RunAsync("backup cat shop_data order"));
        }

        // The disk has no room for a whole copy.
        Assert.Equal(longPauses, await shop.RunAsync("events --filter type=volume.long_pause"));
        Assert.Equal("later", await shop.RunAsync("backup cat shop_data late"));
        Assert.True(
            ballast == await shop.RunAsync("backup cat shop_data ballast"),
            "The unchanged file has other content."
        );
        await shop.RunAsync("backup restore shop_data --path order --as copy");
        Assert.Equal(modifiedAt, File.GetLastWriteTimeUtc(shop.Home.GetVolumePath("copy", "order")));

        shop.Home.Engine.Gate.Fault = _ => null;
        await File.WriteAllTextAsync(order, "ccccc", ct);
        File.SetLastWriteTimeUtc(order, modifiedAt);
        await BackUpWhenIdleAsync(shop);
        Assert.Equal("ccccc", await shop.RunAsync("backup cat shop_data order"));
    }

    [Fact]
    public async Task A_full_disk_on_the_manager_fails_the_backup_by_name_and_keeps_the_earlier_one()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', keep: 1, volumes: [data]}}",
            nodes: 1
        );
        Directory.CreateSymbolicLink($"{shop.Home.Settings.DataDirectory}/backups", Disk);
        await shop.BackUpAsync();
        shop.Write("second");
        await File.WriteAllBytesAsync(
            shop.Home.GetVolumePath("shop_data", "large"),
            RandomNumberGenerator.GetBytes(2 * MostOfTheDisk),
            TestContext.Current.CancellationToken
        );

        Assert.Contains(
            "Free some disk space",
            await shop.RunAsync("backup run shop_db", ExitCode.Error),
            StringComparison.Ordinal
        );

        Assert.Equal("first", await shop.RunAsync("backup cat shop_data order"));
    }

    private async Task BackUpWhenIdleAsync(Shop shop)
    {
        // Files count as idle a few seconds after their last change, by the kernel's clock. A backup before that would touch them.
        var ct = TestContext.Current.CancellationToken;
        using (var root = FolderHandle.Open(Disk))
        {
            while (FileTimes.ScanSettled(root, FileTimes.Flush(root, TimeProvider.System), ct) is null)
                await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, ct);
        }

        var wasPaused = false;
        shop.Home.Engine.Gate.Fault = call =>
        {
            wasPaused |= call.Operation == "pause container";
            return null;
        };
        await shop.BackUpAsync();
        Assert.False(wasPaused, "The backup of an idle volume has paused the service.");
    }
}
