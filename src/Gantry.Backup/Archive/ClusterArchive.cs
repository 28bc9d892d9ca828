using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;

namespace Gantry.Backup.Archive;

/// <summary>The file format of a cluster backup. An instance has a valid checksum.</summary>
/// <remarks>
/// The file has a line with the format, a line with the manifest as JSON, a nonce, a tag, the content, and the SHA-256
/// of everything before it. The content is JSON, compressed with gzip and encrypted with AES-256-GCM; the tag also
/// covers both lines. The checksum finds damage without the key.
/// </remarks>
public sealed class ClusterArchive
{
    /// <summary>The extension of scheduled backups.</summary>
    public const string Extension = ".backup";

    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    private readonly byte[] _bytes;
    private readonly int _headerLength;

    private ClusterArchive(byte[] bytes, int headerLength, BackupManifest manifest) =>
        (_bytes, _headerLength, Manifest) = (bytes, headerLength, manifest);

    /// <summary>Known to be authentic only after <see cref="Decrypt"/>.</summary>
    public BackupManifest Manifest { get; }

    /// <summary>The whole file.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Identifies the backup: 64 hexadecimal digits.</summary>
    public string Checksum => Convert.ToHexStringLower(_bytes.AsSpan(^SHA256.HashSizeInBytes..));

    private static ReadOnlySpan<byte> FormatName => "gantry cluster backup "u8;

    private static ReadOnlySpan<byte> FormatLine => "gantry cluster backup 1\n"u8;

    public static ClusterArchive Create(BackupManifest manifest, BackupContent content, RecoveryKey key)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal))
            JsonSerializer.Serialize(gzip, content, ArchiveJsonContext.Default.BackupContent);

        byte[] header =
        [
            .. FormatLine,
            .. JsonSerializer.SerializeToUtf8Bytes(manifest, ArchiveJsonContext.Default.BackupManifest),
            (byte)'\n',
        ];
        var (nonce, tag, body) = (RandomNumberGenerator.GetBytes(NonceBytes), new byte[TagBytes], compressed.ToArray());
        using var aes = new AesGcm(key.Bytes, TagBytes);
        aes.Encrypt(nonce, body, body, tag, header);
        byte[] bytes = [.. header, .. nonce, .. tag, .. body];
        return new ClusterArchive([.. bytes, .. SHA256.HashData(bytes)], header.Length, manifest);
    }

    /// <summary>Reads a backup into memory, and compares its checksum.</summary>
    /// <exception cref="BackupException">It is damaged, incomplete, of a newer format, or not a cluster backup.</exception>
    /// <exception cref="IOException">The stream cannot be read.</exception>
    public static async Task<ClusterArchive> ReadAsync(Stream stream, CancellationToken ct)
    {
        // The backup of a volume, given by mistake, may not fit in memory.
        var start = new byte[FormatName.Length];
        await stream.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, ct);
        if (!FormatName.SequenceEqual(start))
            throw new BackupException(
                "This is not a Gantry cluster backup. For the backup of a volume, use 'gantry volume restore'."
            );

        using var bytes = new MemoryStream();
        await bytes.WriteAsync(start, ct);
        await stream.CopyToAsync(bytes, ct);
        return Parse(bytes.ToArray());
    }

    /// <returns>Null if the file is not an intact backup, or cannot be read.</returns>
    public static async Task<BackupManifest?> FindManifestAsync(string file, CancellationToken ct)
    {
        try
        {
            await using var stream = File.OpenRead(file);
            return (await ReadAsync(stream, ct)).Manifest;
        }
        catch (Exception ex) when (ex is BackupException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <exception cref="BackupException">The key is wrong, or the backup was modified.</exception>
    public BackupContent Decrypt(RecoveryKey key)
    {
        if (key.Id != Manifest.RecoveryKeyId)
            throw new BackupException(
                $"Wrong recovery key: its ID is {key.Id}, but the backup needs {Manifest.RecoveryKeyId}. Use the key that 'gantry backup key' printed for cluster {Manifest.ClusterId}."
            );

        var body = _bytes.AsSpan(_headerLength..^SHA256.HashSizeInBytes);
        var compressed = new byte[body.Length - NonceBytes - TagBytes];
        using var aes = new AesGcm(key.Bytes, TagBytes);
        try
        {
            aes.Decrypt(
                body[..NonceBytes],
                body[(NonceBytes + TagBytes)..],
                body.Slice(NonceBytes, TagBytes),
                compressed,
                _bytes.AsSpan(0, _headerLength)
            );
        }
        catch (AuthenticationTagMismatchException ex)
        {
            throw new BackupException("The backup was modified after it was made. Use another backup.", ex);
        }

        using var gzip = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        return JsonSerializer.Deserialize(gzip, ArchiveJsonContext.Default.BackupContent) ?? throw CreateDamageError();
    }

    private static ClusterArchive Parse(byte[] bytes)
    {
        var covered = bytes.AsSpan(0, Math.Max(0, bytes.Length - SHA256.HashSizeInBytes));
        if (!bytes.AsSpan(covered.Length).SequenceEqual(SHA256.HashData(covered)))
            throw CreateDamageError();
        if (!covered.StartsWith(FormatLine))
            throw new BackupException("The backup has the format of a newer version of Gantry. Install that version.");

        var headerLength = FormatLine.Length + covered[FormatLine.Length..].IndexOf((byte)'\n') + 1;
        try
        {
            var manifest = JsonSerializer.Deserialize(
                covered[FormatLine.Length..headerLength],
                ArchiveJsonContext.Default.BackupManifest
            );
            return manifest is not null && covered.Length >= headerLength + NonceBytes + TagBytes
                ? new ClusterArchive(bytes, headerLength, manifest)
                : throw CreateDamageError();
        }
        catch (JsonException ex)
        {
            throw CreateDamageError(ex);
        }
    }

    private static BackupException CreateDamageError(Exception? inner = null) =>
        new("The backup is damaged or incomplete. Copy it again, or use another backup.", inner);
}
