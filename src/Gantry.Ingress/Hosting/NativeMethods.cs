using System.Runtime.InteropServices;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// System calls that .NET does not expose: sessions, resource limits, memory locking and socket inheritance.
/// </summary>
internal static partial class NativeMethods
{
    private const int SetDescriptorFlags = 2;
    private const int CloseOnExec = 1;
    private const int Hangup = 1;
    private const int OpenFiles = 7;
    private const int LockedMemory = 8;

    // MCL_CURRENT, MCL_FUTURE and MCL_ONFAULT: pages are locked once they are used, so reserved address space costs
    // nothing.
    private const int AllPagesOnUse = 1 | 2 | 4;

    /// <summary>
    /// Leaves the terminal and the process group of the parent: neither Ctrl+C nor the end of the terminal reaches it.
    /// </summary>
    public static void BeginSession()
    {
        _ = SetSession();

        // Under nohup this signal is ignored, also by children, and .NET calls no handler for an ignored signal.
        _ = SetSignalHandler(Hangup, 0);
    }

    /// <summary>
    /// Raises the open file limit of this process and its children to the maximum. A shell sets it to 1,024, and native
    /// .NET programs do not raise it themselves.
    /// </summary>
    /// <returns>The resulting limit on open files, which includes connections.</returns>
    public static long RaiseOpenFiles()
    {
        if (GetLimit(OpenFiles, out var limit) != 0)
            return long.MaxValue;
        _ = SetLimit(OpenFiles, limit with { Current = limit.Most });
        return (long)Math.Min(limit.Most, long.MaxValue);
    }

    /// <summary>
    /// Keeps the memory of this process, which has secrets and keys in clear, out of swap. Only where that is needed:
    /// the kernel cannot take locked pages of the program's file back either.
    /// </summary>
    /// <param name="dropsPrivileges">
    /// Without CAP_IPC_LOCK, allocations fail beyond the limit of locked memory. Such a process locks only if it has none.
    /// </param>
    /// <returns>False if the memory may be swapped.</returns>
    public static bool TryLockMemory(bool dropsPrivileges)
    {
        if (!File.Exists("/proc/swaps") || !File.ReadLines("/proc/swaps").Skip(1).Any())
            return true;
        var limit =
            $"/sys/fs/cgroup{File.ReadLines("/proc/self/cgroup").FirstOrDefault(line => line.StartsWith("0::", StringComparison.Ordinal))?[3..]}/memory.swap.max";
        if (File.Exists(limit) && File.ReadAllText(limit).Trim() == "0")
            return true;
        if (dropsPrivileges && SetLimit(LockedMemory, new ResourceLimit(ulong.MaxValue, ulong.MaxValue)) != 0)
            return false;
        return LockAll(AllPagesOnUse) == 0;
    }

    /// <summary>Redirects standard output and error to a file, and detaches standard input.</summary>
    public static void RedirectStandardStreams(string logFile)
    {
        using var log = new FileStream(
            logFile,
            new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                Share = FileShare.ReadWrite,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }
        );
        using var nothing = File.OpenHandle("/dev/null");
        _ = Duplicate((int)nothing.DangerousGetHandle(), 0);
        _ = Duplicate((int)log.SafeFileHandle.DangerousGetHandle(), 1);
        _ = Duplicate((int)log.SafeFileHandle.DangerousGetHandle(), 2);
    }

    /// <summary>Sets whether programs started from now on get this descriptor too.</summary>
    public static void SetInherited(nint descriptor, bool isInherited) =>
        _ = ControlDescriptor((int)descriptor, SetDescriptorFlags, isInherited ? 0 : CloseOnExec);

    [LibraryImport("libc", EntryPoint = "setsid")]
    private static partial int SetSession();

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetSignalHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "mlockall")]
    private static partial int LockAll(int flags);

    [LibraryImport("libc", EntryPoint = "dup2")]
    private static partial int Duplicate(int from, int to);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int ControlDescriptor(int descriptor, int command, int value);

    private readonly record struct ResourceLimit(ulong Current, ulong Most);
}
