namespace Gantry.Host.Files;

/// <summary>Tells the causes of a failed file operation apart. On Linux, .NET puts the errno into <c>HResult</c>.</summary>
public static class IOExceptionExtensions
{
    // source: errno(3)
    private const int WouldBlock = 11;
    private const int NoSpace = 28;

    /// <summary>Whether the file is open elsewhere with a lock that excludes this use.</summary>
    public static bool IsLocked(this IOException failure) => failure.HResult == WouldBlock;

    /// <summary>Whether the disk has no free blocks or inodes.</summary>
    public static bool IsDiskFull(this IOException failure) => failure.HResult == NoSpace;
}
