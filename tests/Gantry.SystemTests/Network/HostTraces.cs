using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>Lists everything named after a host of this test run, for before-and-after comparisons.</summary>
internal static class HostTraces
{
    public static IReadOnlyList<string> All() =>
        [
            .. Named("/run/netns"),
            .. Named(Path.GetTempPath()),
            .. Directory.GetDirectories("/sys/fs/cgroup").Prepend("/sys/fs/cgroup").SelectMany(Named),
            .. File.ReadLines("/proc/mounts").Where(IsOurs),
            .. Processes(),
        ];

    private static IEnumerable<string> Named(string folder) =>
        Directory.GetFileSystemEntries(folder, $"{HostNamespace.Prefix}*").Order(StringComparer.Ordinal);

    private static IEnumerable<string> Processes()
    {
        foreach (
            var process in Directory
                .GetDirectories("/proc")
                .Where(d => char.IsAsciiDigit(Path.GetFileName(d)[0]))
                .Order(StringComparer.Ordinal)
        )
        {
            // A process with an empty command line has exited and is waiting to be reaped.
            if (
                Read(Path.Combine(process, "cmdline")) is { Length: > 0 } message
                && (IsOurs(message) || IsOurs(Read(Path.Combine(process, "cgroup"))))
            )
                yield return $"{process} {message.Replace('\0', ' ')}";
        }
    }

    private static bool IsOurs(string text) => text.Contains(HostNamespace.Prefix, StringComparison.Ordinal);

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            return "";
        }
    }
}
