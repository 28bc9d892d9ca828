using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>
/// Creates and verifies event seals. The key is in the key folder, so write access to the store is not enough to forge
/// a seal. A checkpoint beside the key records the newest sealed event, so that removal of the newest events and their
/// seals is detected.
/// </summary>
/// <remarks>
/// The signing key is separate from the data key, so that seals stay valid when the data key is rotated.
/// </remarks>
internal sealed class EventSealSigner
{
    /// <summary>
    /// Commits for which a seal has room: 4 KiB of marks, which are written again with each addition.
    /// </summary>
    public const int MaxMarks = 256;

    /// <summary>The checkpoint. It shows tampering with the store, so each manager keeps its own.</summary>
    public const string SealedFile = "events.sealed";

    private const int MarkLength = 16;
    private const int DistanceLength = sizeof(uint);
    private const string KeyFile = "events.key";

    private readonly EncryptionKeyStore _keys;
    private readonly byte[] _key;
    private volatile EventSealCheckpoint? _newest;

    private EventSealSigner(EncryptionKeyStore keys, byte[] key, EventSealCheckpoint? newest)
    {
        _keys = keys;
        _key = key;
        _newest = newest;
    }

    // Domain separation: a MAC for one purpose must not be valid for another.
    private enum MacPurpose : byte
    {
        Mark = 1,
        Seal = 2,
        Start = 3,
        Archive = 4,
        StartAfterArchives = 5,
    }

    /// <summary>The newest events that were ever sealed; null when none were.</summary>
    public EventSealCheckpoint? Newest => _newest;

    /// <summary>Loads the key, or creates one.</summary>
    /// <exception cref="FormatException">A file in the key folder is damaged.</exception>
    public static EventSealSigner Open(EncryptionKeyStore keys)
    {
        if (keys.Read(KeyFile) is not { } text)
        {
            text = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes));
            keys.Write(KeyFile, text);
        }

        return new EventSealSigner(
            keys,
            Convert.FromHexString(text.Trim()),
            EventSealCheckpoint.Parse(keys.Read(SealedFile))
        );
    }

    /// <summary>
    /// Remembers how far events are sealed. Call it when the seal is in the store: the store is never behind.
    /// </summary>
    public void RecordLatest(EventSeal seal)
    {
        var newest = new EventSealCheckpoint(seal.Until, seal.Newest);
        _keys.WriteLocal(SealedFile, Encoding.ASCII.GetBytes($"{newest}"));
        _newest = newest;
    }

    /// <summary>Whether the seal was created with this key and is unmodified.</summary>
    public bool IsSound(EventSeal seal) => CryptographicOperations.FixedTimeEquals(seal.Mac, ComputeMac(seal));

    /// <summary>Whether everything before this seal was removed because it expired.</summary>
    public bool IsStart(EventSeal seal) => CryptographicOperations.FixedTimeEquals(seal.Start, ComputeStartMac(seal));

    /// <summary>Returns the seal as the oldest one of the chain.</summary>
    public EventSeal AsStart(EventSeal seal) => seal with { Start = ComputeStartMac(seal) };

    /// <summary>Returns the seal with its MAC, after a change.</summary>
    public EventSeal Sign(EventSeal seal) => seal with { Mac = ComputeMac(seal) };

    public AuditArchive Sign(AuditArchive archive) => archive with { Mac = ComputeMac(archive) };

    /// <summary>Whether the archive was created with this key and is unmodified.</summary>
    public bool IsSound(AuditArchive archive) =>
        CryptographicOperations.FixedTimeEquals(archive.Mac, ComputeMac(archive));

    public byte[] ComputeMark(EventSeal seal, EventBatchRow row)
    {
        var mark = new byte[MarkLength];
        BinaryPrimitives.WriteUInt32LittleEndian(mark, checked((uint)(row.Revision - seal.After)));
        using var hmac = Begin(MacPurpose.Mark);
        Add(hmac, row.Revision);
        hmac.AppendData(row.Value);
        hmac.GetHashAndReset().AsSpan(0, MarkLength - DistanceLength).CopyTo(mark.AsSpan(DistanceLength));
        return mark;
    }

    /// <summary>The marks of a seal with the revision number of each, oldest first.</summary>
    public static IEnumerable<(long Revision, byte[] Mark)> GetMarks(EventSeal seal) =>
        seal.Marks.Chunk(MarkLength).Select(mark => (seal.After + BinaryPrimitives.ReadUInt32LittleEndian(mark), mark));

    public static bool IsFull(EventSeal seal) => seal.Marks.Length >= MaxMarks * MarkLength;

    /// <summary>How many more commits fit.</summary>
    public static int GetRemainingCapacity(EventSeal seal) => MaxMarks - (seal.Marks.Length / MarkLength);

    private byte[] ComputeMac(EventSeal seal)
    {
        using var hmac = Begin(MacPurpose.Seal);
        Add(hmac, seal.After);
        Add(hmac, seal.Until);
        Add(hmac, seal.Events);
        Add(hmac, seal.Oldest.ToUnixTimeMilliseconds());
        Add(hmac, seal.Newest.ToUnixTimeMilliseconds());
        Add(hmac, seal.LostUntil?.ToUnixTimeMilliseconds() ?? 0);
        Add(hmac, seal.Previous.Length);
        hmac.AppendData(seal.Previous);
        hmac.AppendData(seal.Marks);
        return hmac.GetHashAndReset();
    }

    private byte[] ComputeMac(AuditArchive archive)
    {
        using var hmac = Begin(MacPurpose.Archive);
        Add(hmac, archive.After);
        Add(hmac, archive.Until);
        Add(hmac, archive.Events);
        Add(hmac, archive.Oldest.ToUnixTimeMilliseconds());
        Add(hmac, archive.Newest.ToUnixTimeMilliseconds());
        Add(hmac, archive.WasTampered ? 1 : 0);
        hmac.AppendData(archive.Content);
        return hmac.GetHashAndReset();
    }

    // Without the marks: the newest seal may be the oldest one, too, and grows.
    private byte[] ComputeStartMac(EventSeal seal)
    {
        using var hmac = Begin(seal.ArchivedAfter is null ? MacPurpose.Start : MacPurpose.StartAfterArchives);
        if (seal.ArchivedAfter is { } archivedAfter)
            Add(hmac, archivedAfter);
        Add(hmac, seal.After);
        hmac.AppendData(seal.Previous);
        return hmac.GetHashAndReset();
    }

    private IncrementalHash Begin(MacPurpose purpose)
    {
        var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _key);
        hmac.AppendData([(byte)purpose]);
        return hmac;
    }

    private static void Add(IncrementalHash hmac, long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        hmac.AppendData(bytes);
    }
}

/// <summary>How far events are sealed.</summary>
/// <param name="Revision">Revision number.</param>
/// <param name="At">Time of the newest sealed event.</param>
internal sealed record EventSealCheckpoint(long Revision, DateTimeOffset At)
{
    /// <returns>Null if the text is null.</returns>
    /// <exception cref="FormatException">The text is not in the format that <see cref="ToString"/> returns.</exception>
    public static EventSealCheckpoint? Parse(string? text)
    {
        if (text is null)
            return null;
        var parts = text.Split(' ');
        return new EventSealCheckpoint(
            long.Parse(parts[0], CultureInfo.InvariantCulture),
            DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(parts[^1], CultureInfo.InvariantCulture))
        );
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Revision} {At.ToUnixTimeMilliseconds()}");
}
