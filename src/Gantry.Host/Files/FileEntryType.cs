namespace Gantry.Host.Files;

/// <summary>The values are the kernel's <c>S_IF…</c>, which has none for a hard link.</summary>
public enum FileEntryType
{
    HardLink = 0,
    Fifo = 0x1000,
    CharacterDevice = 0x2000,
    Directory = 0x4000,
    BlockDevice = 0x6000,
    File = 0x8000,
    SymbolicLink = 0xa000,
    Socket = 0xc000,
}
