using System.Formats.Tar;
using System.Security.Cryptography;

namespace Gantry.Host.Files;

/// <summary>
/// The tar archive of a volume's content, as <c>gantry volume backup</c> writes it. Its last entry is a comment with
/// the SHA-256 of everything before it, so that a damaged or incomplete file can be detected wherever it is kept.
/// </summary>
/// <remarks>
/// The checksum is stored in a tar comment, like the one that git writes into its archives, so every tar program can
/// read the archive.
/// </remarks>
public static class VolumeArchiveChecksum
{
    /// <summary>The folder in the archive that stands for the volume's root, and carries its owner and mode.</summary>
    public const string Root = "volume";

    private const int BufferBytes = 1 << 17;

    // Two empty blocks end a tar archive.
    private const int EndBytes = 1024;

    // The comment's header, its text, and the end.
    private const int SealBytes = 1024 + EndBytes;
    private const string Key = "comment";
    private const string Prefix = "gantry volume backup, sha256 ";

    /// <summary>Copies an archive and adds the checksum.</summary>
    /// <exception cref="InvalidDataException">The archive is incomplete.</exception>
    public static async Task SealAsync(Stream tar, Stream to, CancellationToken ct)
    {
        var (hash, end) = await CopyAsync(tar, to, EndBytes, ct);
        if (end.Length < EndBytes || end.AsSpan().ContainsAnyExcept((byte)0))
            throw new InvalidDataException("Docker sent an incomplete archive of the volume.");
        using var seal = new MemoryStream();
        await using (var writer = new TarWriter(seal, leaveOpen: true))
            await writer.WriteEntryAsync(new PaxGlobalExtendedAttributesTarEntry([new(Key, Prefix + hash)]), ct);
        seal.Position = 0;
        await seal.CopyToAsync(to, ct);
    }

    /// <summary>Reads an archive to its end and compares its checksum.</summary>
    /// <param name="to">Gets the archive as it is read, before it is known to be good.</param>
    /// <exception cref="InvalidDataException">The archive is damaged, incomplete or not a volume backup.</exception>
    public static async Task VerifyAsync(Stream archive, Stream to, CancellationToken ct)
    {
        var (hash, seal) = await CopyAsync(archive, to, SealBytes, ct);
        await to.WriteAsync(seal, ct);
        if (ReadSealedHash(seal) is not { } expected)
            throw new InvalidDataException("This is not a Gantry volume backup, or it is incomplete.");
        if (expected != hash)
            throw new InvalidDataException("The backup is damaged: its content does not match its checksum.");
    }

    private static string? ReadSealedHash(byte[] seal)
    {
        if (seal.Length < SealBytes)
            return null;
        try
        {
            using var reader = new TarReader(new MemoryStream(seal));
            return
                reader.GetNextEntry() is PaxGlobalExtendedAttributesTarEntry entry
                && entry.GlobalExtendedAttributes.TryGetValue(Key, out var comment)
                && comment.StartsWith(Prefix, StringComparison.Ordinal)
                ? comment[Prefix.Length..]
                : null;
        }
        catch (Exception ex) when (ex is InvalidDataException or FormatException or EndOfStreamException)
        {
            return null;
        }
    }

    /// <returns>The SHA-256 in hex of all that was copied, and the last bytes, which were not.</returns>
    private static async Task<(string Hash, byte[] Tail)> CopyAsync(
        Stream from,
        Stream to,
        int rest,
        CancellationToken ct
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[BufferBytes];
        var length = 0;
        while (await from.ReadAsync(buffer.AsMemory(length), ct) is var read and > 0)
        {
            length += read;
            var ready = length - rest;
            if (ready <= 0)
                continue;
            hash.AppendData(buffer, 0, ready);
            await to.WriteAsync(buffer.AsMemory(0, ready), ct);
            buffer.AsSpan(ready, rest).CopyTo(buffer);
            length = rest;
        }

        return (Convert.ToHexStringLower(hash.GetHashAndReset()), buffer[..length]);
    }
}
