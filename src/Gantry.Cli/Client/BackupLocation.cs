using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Backup.Storage;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Model.Backups;

namespace Gantry.Cli.Client;

/// <summary>Where a backup is kept: a file, <c>s3://BUCKET/KEY</c>, or <c>-</c> for the standard streams.</summary>
/// <param name="endpoint">The URL of the S3 server, or null for the default.</param>
internal sealed class BackupLocation(string place, string? endpoint, CliEnvironment environment)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private bool IsStandardStream => place == "-";

    private bool IsS3 => place.StartsWith(S3Address.Scheme, StringComparison.Ordinal);

    public override string ToString() => IsStandardStream ? "standard output" : place;

    /// <summary>Writes a backup. An earlier file of that name is replaced only when the new one is complete.</summary>
    /// <exception cref="CliException">The location cannot be written.</exception>
    public async Task WriteAsync(Func<Stream, Task> write, CancellationToken ct)
    {
        if (IsStandardStream)
        {
            if (environment.OutIsTerminal)
                throw CliException.CreateUsageError(
                    "A backup cannot be written to a terminal.",
                    "Specify a file, or redirect the output."
                );
            await WriteToAsync(environment.OutBytes);
            return;
        }

        if (IsS3)
        {
            using var storage = OpenS3();
            await storage.WriteAsync("", WriteToAsync, ct);
            return;
        }

        await WriteFileAsync(WriteToAsync, ct);

        Task WriteToAsync(Stream stream) => write(new BackupOutputStream(stream, ToString()));
    }

    /// <summary>
    /// Opens a volume backup. A file is checked first; the others are checked by the node that receives them.
    /// </summary>
    /// <exception cref="CliException">The backup is missing or damaged.</exception>
    public async Task<Stream> OpenAsync(CancellationToken ct)
    {
        if (IsStandardStream)
            return environment.In;
        if (IsS3)
            return await OpenS3().OpenAsync("", ct);
        FileStream? file = null;
        try
        {
            file = new FileStream(place, new FileStreamOptions { Options = FileOptions.SequentialScan });
            if (!file.CanSeek)
                return file;
            await VolumeArchiveChecksum.VerifyAsync(file, Stream.Null, ct);
            file.Position = 0;
            return file;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            if (file is not null)
                await file.DisposeAsync();
            var isBad = ex is InvalidDataException;
            throw new CliException(
                isBad ? ExitCode.Error : ExitCode.NotFound,
                $"Cannot restore from {place}: {ex.Message}",
                isBad ? "Nothing was changed." : null,
                ex
            );
        }
    }

    /// <summary>Reads a cluster backup, and compares its checksum.</summary>
    /// <exception cref="CliException">The backup is missing or damaged.</exception>
    public async Task<ClusterArchive> ReadClusterArchiveAsync(CancellationToken ct)
    {
        try
        {
            await using var stream = IsStandardStream || IsS3 ? await OpenAsync(ct) : File.OpenRead(place);
            return await ClusterArchive.ReadAsync(stream, ct);
        }
        catch (Exception ex) when (ex is BackupException or IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ex is FileNotFoundException ? ExitCode.NotFound : ExitCode.Error,
                $"Cannot read {place}: {ex.Message}",
                cause: ex
            );
        }
    }

    /// <summary>Like <see cref="ReadClusterArchiveAsync"/>, but a bucket or prefix stands for its newest backup.</summary>
    public async Task<RestoreSource> FindRestoreSourceAsync(ClusterBackupFinder finder, CancellationToken ct)
    {
        if (!IsS3)
            return new RestoreSource(await ReadClusterArchiveAsync(ct));
        var (address, credentials) = S3Environment.Read(place, endpoint, environment.Variable);
        try
        {
            return await finder.FindAsync(address, credentials, ct);
        }
        catch (Exception ex) when (ex is BackupException or IOException)
        {
            throw new CliException(ExitCode.Error, $"Cannot read {place}: {ex.Message}", cause: ex);
        }
    }

    private S3BackupStorage OpenS3()
    {
        var (location, credentials) = S3Environment.Read(place, endpoint, environment.Variable);
        return location.Split().Key.Length > 0
            ? new S3BackupStorage(location, credentials)
            : throw CliException.CreateUsageError($"{place} has no object key. Use s3://BUCKET/KEY.");
    }

    private async Task WriteFileAsync(Func<Stream, Task> write, CancellationToken ct)
    {
        try
        {
            await OutputFile.WriteAsync(place, OwnerOnly, write, ct);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot write {place}: {ex.Message}", cause: ex);
        }
    }
}
