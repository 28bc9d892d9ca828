using System.IO.Pipelines;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Worker.Volumes.Files;

/// <summary>Extracts the archive of a volume while it arrives.</summary>
internal static class VolumeBackupExtractor
{
    /// <summary>More than one read of the archive.</summary>
    private const int MinRoomBytes = 1 << 20;

    /// <param name="folder">Has the files of a good backup only if this method returns.</param>
    /// <exception cref="InvalidDataException">The backup is damaged or incomplete, or the disk has no room for it.</exception>
    public static async Task RunAsync(Stream backup, string folder, CancellationToken ct)
    {
        var disk = new DriveInfo(Directory.CreateDirectory(folder).FullName);
        var free = disk.AvailableFreeSpace;
        var reserve = DiskBudget.Deploy.GetReserve(disk.TotalSize);
        var pipe = new Pipe(BlockingStream.PipeOptions);
        var extracting = ReadPipeAsync(pipe.Reader, folder, ct);
        try
        {
            await using var archive = new DiskReserveStream(pipe.Writer.AsStream(), disk, DiskBudget.Deploy);
            await VolumeArchiveChecksum.VerifyAsync(backup, archive, ct);
        }
        catch (IOException ex) when (DiskBudget.Deploy.GetRoom(disk) < MinRoomBytes)
        {
            throw new InvalidDataException(
                $"The backup needs more disk space: there is room for only {ByteSizeFormatter.Format(Math.Max(0, free - reserve))}. "
                    + $"The disk has {ByteSizeFormatter.Format(free)} free, of which {ByteSizeFormatter.Format(reserve)} stay in reserve, and the replaced data is kept. "
                    + DiskBudgetExtensions.DeployAdvice,
                ex
            );
        }
        finally
        {
            await pipe.Writer.CompleteAsync();
            await extracting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Last, because a wrong checksum explains why an archive cannot be extracted.
        await extracting;
    }

    /// <summary>Replaces the content of a folder with that of a tar archive, which is not verified.</summary>
    public static Task ExtractAsync(Stream archive, string folder, CancellationToken ct) =>
        BlockingStream.RunAsync(
            archive,
            blocking =>
            {
                using var root = FolderHandle.Open(Directory.CreateDirectory(folder).FullName);
                new FolderWriter(root).Clear();
                new FolderTarReader(blocking).Extract(root, ct);
            },
            ct
        );

    // A pipe whose reader has completed discards the rest, so the checksum is still compared.
    private static async Task ReadPipeAsync(PipeReader pipe, string folder, CancellationToken ct)
    {
        await using var archive = pipe.AsStream();
        await ExtractAsync(archive, folder, ct);
    }
}
