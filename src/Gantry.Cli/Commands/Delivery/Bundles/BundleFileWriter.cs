using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Gantry.Host.Files;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary>
/// Writes a bundle: a tar file whose last entry has the checksums of the others, in the format of <c>sha256sum</c>.
/// The file gets its name only when it is complete.
/// </summary>
internal sealed class BundleFileWriter : IAsyncDisposable
{
    public const string IndexName = "bundle.json";
    public const string ChecksumsName = "SHA256SUMS";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _path;
    private readonly FileStream _file;
    private readonly TarWriter _tar;
    private readonly StringBuilder _checksums = new();

    public BundleFileWriter(string path)
    {
        _path = path;
        _file = CreateDraft(path, FileOptions.None);
        _tar = new TarWriter(_file, TarEntryFormat.Gnu, leaveOpen: true);
    }

    /// <summary>Returns one line of <see cref="ChecksumsName"/>.</summary>
    public static async Task<string> FormatChecksumAsync(string name, Stream content, CancellationToken ct) =>
        $"{Convert.ToHexStringLower(await SHA256.HashDataAsync(content, ct))}  {name}\n";

    /// <summary>Adds what <paramref name="write"/> writes, compressed with gzip.</summary>
    public async Task AddCompressedAsync(string name, Func<Stream, Task> write, CancellationToken ct)
    {
        // A tar header has the size. The temporary file is beside the bundle, because /tmp is often in memory.
        await using var compressed = CreateDraft($"{_path}.image", FileOptions.DeleteOnClose);
        await using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
            await write(gzip);
        await AddAsync(name, compressed, ct);
    }

    /// <summary>Adds the index and the checksums, and replaces any file at the path.</summary>
    /// <returns>The SHA-256 of the whole file in hexadecimal, and its size in bytes.</returns>
    public async Task<(string Checksum, long Bytes)> CompleteAsync(BundleIndex index, CancellationToken ct)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(index, BundleJsonContext.Default.BundleIndex);
        await AddAsync(IndexName, new MemoryStream(json), ct);
        await AddAsync(ChecksumsName, new MemoryStream(Encoding.UTF8.GetBytes($"{_checksums}")), ct);
        await _tar.DisposeAsync();
        RandomAccess.FlushToDisk(_file.SafeFileHandle);
        _file.Position = 0;
        var result = (Convert.ToHexStringLower(await SHA256.HashDataAsync(_file, ct)), _file.Length);
        await _file.DisposeAsync();
        DurableFile.Move(_file.Name, _path);
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _tar.DisposeAsync();
        }
        finally
        {
            await _file.DisposeAsync();
            File.Delete(_file.Name);
        }
    }

    private static FileStream CreateDraft(string path, FileOptions fileOptions)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Options = fileOptions,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        return new FileStream($"{path}.{Environment.ProcessId}{DurableFile.DraftExtension}", options);
    }

    /// <param name="content">Seekable.</param>
    public async Task AddAsync(string name, Stream content, CancellationToken ct)
    {
        content.Position = 0;
        _checksums.Append(await FormatChecksumAsync(name, content, ct));
        content.Position = 0;
        await _tar.WriteEntryAsync(
            new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = content, Mode = OwnerOnly },
            ct
        );
    }
}
