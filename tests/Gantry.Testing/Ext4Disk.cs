using System.Diagnostics;
using Gantry.Host.Processes;

namespace Gantry.Testing;

/// <summary>A real ext4 file system in a temporary file. It needs root.</summary>
internal sealed class Ext4Disk : IAsyncDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("gantry-disk-");

    private Ext4Disk() { }

    public string Folder => $"{_root}/disk";

    private string Ballast => $"{Folder}/ballast";

    /// <param name="reservedPercent">The part that only root can use.</param>
    /// <param name="inodes">How many files it can have; 0 for the default.</param>
    public static async Task<Ext4Disk> MountAsync(int mebibytes, int reservedPercent = 0, int inodes = 0)
    {
        var disk = new Ext4Disk();
        await disk.RunAsync(
            $"mkdir disk; truncate -s {mebibytes}M image; mkfs.ext4 -q -m {reservedPercent} -N {inodes} image; mount -o loop image disk; rmdir disk/lost+found"
        );
        return disk;
    }

    /// <summary>Writes until only this many bytes are available.</summary>
    public void Fill(long leaving = 0)
    {
        // A large write that fails leaves room for small files.
        foreach (var size in (int[])[16 << 10, 1 << 10])
            AppendBallast(size, leaving);
    }

    public void Free() => File.Delete(Ballast);

    public async ValueTask DisposeAsync()
    {
        await RunAsync("umount --lazy disk");
        _root.Delete(recursive: true);
    }

    private void AppendBallast(int blockSize, long leaving)
    {
        var drive = new DriveInfo(Folder);
        if (drive.AvailableFreeSpace <= leaving)
            return;
        var block = new byte[blockSize];
        using var file = new FileStream(Ballast, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        try
        {
            while (drive.AvailableFreeSpace > leaving)
                file.Write(block);
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }

    private async Task RunAsync(string script)
    {
        var start = new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _root.FullName };
        var result = await ChildProcess.RunAsync(
            start,
            Stream.Null,
            TimeSpan.FromMinutes(1),
            TimeProvider.System,
            CancellationToken.None
        );
        Assert.True(result.IsOk, result.Errors);
    }
}
