namespace Gantry.Worker.Networking;

/// <summary>
/// Reads the addresses of this machine again only when they may have changed. The runtime reads several files for each
/// interface, and each container adds one.
/// </summary>
internal sealed class InterfaceAddressCache(TimeProvider time)
{
    /// <summary>The kernel's address tables do not show that a cable was unplugged.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(30);

    private static readonly string[] AddressTables = ["/proc/net/fib_trie", "/proc/net/if_inet6"];

    private volatile Reading? _last;

    /// <inheritdoc cref="InterfaceAddressReader.Read"/>
    public IReadOnlyList<string> Read()
    {
        var tables = TryReadTables();
        if (_last is not { } last || tables is null || tables != last.Tables || time.GetElapsedTime(last.At) > MaxAge)
            _last = last = new Reading(tables, InterfaceAddressReader.Read(), time.GetTimestamp());
        return last.Addresses;
    }

    private static string? TryReadTables()
    {
        try
        {
            return string.Concat(AddressTables.Where(File.Exists).Select(File.ReadAllText));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private sealed record Reading(string? Tables, IReadOnlyList<string> Addresses, long At);
}
