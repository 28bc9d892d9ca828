using System.Globalization;
using Gantry.Model.Nodes;

namespace Gantry.Worker.Docker.Usage;

/// <summary>Bytes that passed since the kernel began to count.</summary>
internal readonly record struct IoCounters(long Received, long Sent, long Read, long Written)
{
    public static IoCounters operator +(IoCounters a, IoCounters b) =>
        new(a.Received + b.Received, a.Sent + b.Sent, a.Read + b.Read, a.Written + b.Written);

    /// <summary>
    /// Returns the difference from an earlier reading. A counter that decreased was reset, and counts as zero.
    /// </summary>
    public IoCounters Subtract(IoCounters earlier) =>
        new(
            Math.Max(0, Received - earlier.Received),
            Math.Max(0, Sent - earlier.Sent),
            Math.Max(0, Read - earlier.Read),
            Math.Max(0, Written - earlier.Written)
        );

    /// <param name="span">The time in which these bytes were transferred.</param>
    public IoRates ToRates(TimeSpan span) =>
        span <= TimeSpan.Zero
            ? new IoRates(0, 0, 0, 0)
            : new IoRates(
                Math.Round(Received / span.TotalSeconds),
                Math.Round(Sent / span.TotalSeconds),
                Math.Round(Read / span.TotalSeconds),
                Math.Round(Written / span.TotalSeconds)
            );

    /// <summary>The name in a line of <c>/proc/net/dev</c>; null for those of its heading. Pure.</summary>
    public static string? ParseInterfaceName(string line) =>
        line.IndexOf(':') is > 0 and var end ? line[..end].Trim() : null;

    /// <summary>Parses a line of <c>/proc/net/dev</c>. Pure.</summary>
    public static IoCounters ParseInterface(string line)
    {
        // eth0: bytes packets errs drop fifo frame compressed multicast, and the same of what was sent
        const int sent = 8;
        var fields = line[(line.IndexOf(':') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length > sent ? new IoCounters(ParseNumber(fields[0]), ParseNumber(fields[sent]), 0, 0) : default;
    }

    /// <summary>Parses a line of <c>/proc/diskstats</c>. Pure.</summary>
    public static (string Disk, IoCounters Counters)? ParseDisk(string line)
    {
        // major minor name reads merged sectors ms writes merged sectors. Sectors have 512 bytes on every disk.
        const int sectorBytes = 512;
        return
            line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                is [_, _, var name, _, _, var read, _, _, _, var rawText, ..]
            ? (name, new IoCounters(0, 0, ParseNumber(read) * sectorBytes, ParseNumber(rawText) * sectorBytes))
            : null;
    }

    /// <summary>Parses a line of a cgroup's <c>blkio.throttle.io_service_bytes</c> or <c>io.stat</c>. Pure.</summary>
    public static IoCounters ParseGroup(string line) =>
        line.Split(' ') switch
        {
            [_, "Read", var read] => new IoCounters(0, 0, ParseNumber(read), 0),
            [_, "Write", var rawText] => new IoCounters(0, 0, 0, ParseNumber(rawText)),
            [
                _,
                ['r', 'b', 'y', 't', 'e', 's', '=', .. var read],
                ['w', 'b', 'y', 't', 'e', 's', '=', .. var rawText],
                ..,
            ] => new IoCounters(0, 0, ParseNumber(read), ParseNumber(rawText)),
            _ => default,
        };

    private static long ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
