using Gantry.Host.Files;

namespace Gantry.Worker.Volumes.Files;

/// <summary>The parts of the pax format (POSIX.1-2001) and of GNU tar's extensions that volume backups use.</summary>
/// <remarks>
/// System.Formats.Tar takes names and attributes as UTF-8 text and knows no holes, so it cannot carry ACLs,
/// capabilities, sparse files or names in other encodings.
/// </remarks>
internal static class TarFormat
{
    public const int BlockBytes = 512;
    public const byte ExtendedHeader = (byte)'x';
    public const byte GlobalHeader = (byte)'g';

    public const string AttributePrefix = "SCHILY.xattr.";

    // Sparse format 1.0: the entry's data begins with the list of extents.
    public const string SparseMajor = "GNU.sparse.major";
    public const string SparseMinor = "GNU.sparse.minor";
    public const string SparseName = "GNU.sparse.name";
    public const string SparseSize = "GNU.sparse.realsize";

    public static readonly Range Name = 0..100;
    public static readonly Range Mode = 100..108;
    public static readonly Range User = 108..116;
    public static readonly Range Group = 116..124;
    public static readonly Range Size = 124..136;
    public static readonly Range ModifiedAt = 136..148;
    public static readonly Range Checksum = 148..156;
    public static readonly Index TypeFlag = 156;
    public static readonly Range LinkName = 157..257;
    public static readonly Range Magic = 257..265;
    public static readonly Range DeviceMajor = 329..337;
    public static readonly Range DeviceMinor = 337..345;
    public static readonly Range Prefix = 345..500;

    /// <summary>The type flag of an entry is the digit of its index here.</summary>
    public static readonly FileEntryType[] Types =
    [
        FileEntryType.File,
        FileEntryType.HardLink,
        FileEntryType.SymbolicLink,
        FileEntryType.CharacterDevice,
        FileEntryType.BlockDevice,
        FileEntryType.Directory,
        FileEntryType.Fifo,
    ];

    /// <returns>How many zeros follow data of this length.</returns>
    public static int GetPadding(long length) => (int)((BlockBytes - (length % BlockBytes)) % BlockBytes);
}
