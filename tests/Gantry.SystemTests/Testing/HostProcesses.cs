using System.Globalization;
using System.Runtime.InteropServices;

namespace Gantry.SystemTests.Testing;

/// <summary>Finds processes through /proc, which also works when the engine hangs or is down.</summary>
internal static class HostProcesses
{
    public const int Kill = 9;
    public const int Continue = 18;
    public const int Stop = 19;

    // Cgroup v1 has one hierarchy per controller, and the engine creates the same folders in each. Cgroup v2 has only
    // one.
    private static readonly string Hierarchy = Directory.Exists("/sys/fs/cgroup/pids")
        ? "/sys/fs/cgroup/pids"
        : "/sys/fs/cgroup";

    /// <param name="kind"><c>net</c> or <c>mnt</c>.</param>
    /// <param name="id">The target of the namespace link. Null matches no process.</param>
    /// <returns>The process IDs. Always empty for the tests' own namespace.</returns>
    public static IReadOnlyList<int> InNamespace(string kind, string? id) =>
        id is null || id == GetNamespace(kind, Environment.ProcessId)
            ? []
            : [.. All().Where(pid => GetNamespace(kind, pid) == id)];

    /// <returns>Null when it is gone.</returns>
    public static string? GetNamespace(string kind, int pid)
    {
        try
        {
            return new FileInfo($"/proc/{pid}/ns/{kind}").LinkTarget;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <returns>
    /// Lists the processes below a cgroup with their child cgroup, which for an engine is the container ID.
    /// </returns>
    public static IReadOnlyList<(int Pid, string Container)> Under(string cgroup)
    {
        var found = new List<(int, string)>();
        foreach (var container in Containers(Path.Combine(Hierarchy, cgroup)))
            found.AddRange(
                Lines(Path.Combine(container, "cgroup.procs"))
                    .Select(pid => (int.Parse(pid, CultureInfo.InvariantCulture), Path.GetFileName(container)))
            );
        return found;
    }

    /// <summary>
    /// Repeats <c>kill -9</c> until no process is left, because the first list misses those that are just starting.
    /// </summary>
    public static Task EndAsync(Func<IReadOnlyList<int>> who, CancellationToken ct) =>
        Eventually.HoldsAsync(
            _ =>
            {
                var pids = who();
                Signal(Kill, pids);
                return Task.FromResult(pids.Count == 0);
            },
            Eventually.WaitTimeout,
            () => Task.FromResult($"processes {string.Join(", ", who())} are gone"),
            ct
        );

    /// <summary>Signals immediately, because PIDs can be reused. Ignores processes that have exited.</summary>
    public static void Signal(int signal, IReadOnlyList<int> pids)
    {
        foreach (var pid in pids)
            _ = Send(pid, signal);
    }

    /// <summary>Whether a process has taken the signal <see cref="Stop"/>.</summary>
    public static bool IsStopped(int pid) => Lines($"/proc/{pid}/status").Contains("State:\tT (stopped)");

    /// <returns>Null if the process has ended.</returns>
    public static string? FindWorkingDirectory(int id) => new FileInfo($"/proc/{id}/cwd").LinkTarget;

    private static IEnumerable<int> All() =>
        new DirectoryInfo("/proc")
            .EnumerateDirectories()
            .Select(d => int.TryParse(d.Name, CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 0);

    private static string[] Containers(string parent)
    {
        try
        {
            return Directory.GetDirectories(parent);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private static string[] Lines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (IOException)
        {
            // Already removed.
            return [];
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Send(int pid, int signal);
}
