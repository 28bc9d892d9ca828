using Gantry.Testing;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;
using Gantry.Worker.Volumes.Standbys;

namespace Gantry.Benchmarks.State;

/// <summary>
/// The bytes that find and repair one damaged block in a standby copy of 1 GB, over those of the whole copy, which a920529f sent
/// again. It runs the two ends of a sync in this process, because a block is checked only once a day.
/// </summary>
internal static class StandbyRepairCost
{
    private const int Files = 100;
    private const int FileBytes = 10_000_000;

    public static Benchmark Benchmark { get; } =
        new("standby-repair", "the bytes that repair a standby copy", (_, ct) =>
            Task.FromResult<IReadOnlyList<Figure>>([Measure(ct)])
        );

    private static Figure Measure(CancellationToken ct)
    {
        using var folder = new Servers.ScratchFolder();
        var time = new ManualTime(TimeProvider.System.GetUtcNow().AddHours(1));
        using var source = FolderHandle.Open(CreateSource(folder.GetPath("source")));
        var mountpoint = Directory.CreateDirectory(folder.GetPath("copy/_data")).FullName;
        var copy = new StandbyCopy(
            VolumeFolder.GetPlain(
                new VolumeDetails
                {
                    Name = "copy",
                    Driver = "local",
                    Mountpoint = mountpoint,
                }
            )
        );

        var sender = new FolderSyncSender(source, time);
        var whole = Sync(sender, copy, time.GetUtcNow(), ct);
        Damage($"{mountpoint}/7");

        time.Advance(TimeSpan.FromDays(1));
        var check = Sync(sender, copy, time.GetUtcNow(), ct);
        var repairedAt = time.GetUtcNow().AddSeconds(1);
        var repair = Sync(sender.ForkWithout(copy.State.Damaged!), copy, repairedAt, ct);

        var isRepaired = File.ReadAllBytes($"{mountpoint}/7")
            .SequenceEqual(File.ReadAllBytes(folder.GetPath("source/7")));
        if (!isRepaired || !copy.HasSync(repairedAt, isForInstall: true))
            throw new InvalidOperationException("The copy was not repaired.");

        var name =
            $"bytes that find and repair a damaged block ({(check + repair) / 1e6:0.00} MB), over the whole copy ({whole / 1e6:#,0} MB)";
        return new Figure(name, (double)(check + repair) / whole, "×", Target.AtMost(0.05));
    }

    private static string CreateSource(string path)
    {
        Directory.CreateDirectory(path);
        var content = new byte[FileBytes];
        for (var file = 0; file < Files; file++)
        {
            new Random(file).NextBytes(content);
            File.WriteAllBytes($"{path}/{file}", content);
        }

        return path;
    }

    private static void Damage(string path)
    {
        var modified = File.GetLastWriteTimeUtc(path);
        using (var file = File.OpenHandle(path, access: FileAccess.Write))
            RandomAccess.Write(file, "damaged"u8, FileBytes / 2);
        File.SetLastWriteTimeUtc(path, modified);
    }

    /// <returns>The bytes that were sent.</returns>
    private static long Sync(FolderSyncSender sender, StandbyCopy copy, DateTimeOffset at, CancellationToken ct)
    {
        var isIncremental = copy.State.SyncedAt is not null;
        long bytes = 0;
        for (var number = 1; number <= 2; number++)
        {
            using var pass = File.Create($"{copy.Folder.ParentPath}/pass");
            sender.SendPass(new BinaryWriter(pass), isFinal: number == 2, ct);
            bytes += pass.Length;
            pass.Position = 0;
            copy.ReceivePass(pass, number, isIncremental, ct);
        }

        copy.State = copy.State with { Received = at };
        copy.Settle(at, ct);
        return bytes;
    }
}
