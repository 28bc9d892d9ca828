using System.Runtime.InteropServices;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>
/// Waits until all other threads of this process sleep. It asks the kernel, so it also sees work that no scheduler of
/// ours would: in Kestrel, in TLS, on SQLite's threads, and on its way through a unix socket. It does not see timers of
/// the real clock, or any child process but restic, git and sops.
/// </summary>
internal sealed class IdleDetector : IDisposable
{
    private const string ThreadsFolder = "/proc/self/task";
    private const string PoolThread = ".NET TP Worker";
    private const int MinPauseMicroseconds = 100;
    private const int MaxPauseMicroseconds = 5_000;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan UsualStep = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LongestBackoff = TimeSpan.FromMilliseconds(50);

    /// <summary>Threads that do no work for a node. Linux keeps 15 characters of a name.</summary>
    private static readonly HashSet<string> HousekeepingThreads =
    [
        ".NET BGC",
        ".NET Debugger",
        ".NET DebugPipe",
        ".NET EventPipe",
        ".NET Finalizer",
        ".NET SynchManag",
        ".NET Tiered Com",
        ".NET Timer",
        ".NET TP Gate",
        "Kestrel Timer",
    ];

    /// <summary>The threads of the pool that were blocked when the process was last idle.</summary>
    private static int _blockedWorkers;

    /// <summary>A child that has used no processor time for this long waits for something that needs virtual time.</summary>
    private static readonly TimeSpan ChildPatience = TimeSpan.FromSeconds(2);

    private static (string Usage, long Since) _children = ("", 0);

    private readonly string _self = $"{ThreadsFolder}/{Path.GetFileName(new FileInfo("/proc/thread-self").LinkTarget)}";
    private readonly Dictionary<string, string> _names = [];
    private readonly Dictionary<string, ThreadProbe> _probes = [];
    private string[] _threads = Directory.GetDirectories(ThreadsFolder);

    /// <summary>Blocks. Call it on the thread that has created this object, which must not be one of the pool.</summary>
    /// <exception cref="TimeoutException">Some code runs without end.</exception>
    public void WaitUntilIdle()
    {
        var start = TimeProvider.System.GetTimestamp();
        var busyAt = start;
        while (true)
        {
            // Asking the kernel costs more than most steps do, so the pool gets a moment to finish first.
            var isWorking =
                CountBusyWorkers() > _blockedWorkers && TimeProvider.System.GetElapsedTime(start) < UsualStep;

            // A thread that sleeps in the middle of a work item may only be backing off from a lock.
            if (isWorking || !IsIdle())
                busyAt = TimeProvider.System.GetTimestamp();
            else if (
                CountBusyWorkers() <= _blockedWorkers
                || TimeProvider.System.GetElapsedTime(busyAt) > LongestBackoff
            )
                break;

            if (TimeProvider.System.GetElapsedTime(start) > Deadline)
                throw new TimeoutException(
                    "The cluster never became idle. A loop may be waiting for the clock without a timer."
                );

            // Polling must not take the processor from the threads that it waits for.
            _ = Sleep(
                (uint)
                    Math.Clamp(
                        TimeProvider.System.GetElapsedTime(start).TotalMicroseconds / 4,
                        MinPauseMicroseconds,
                        MaxPauseMicroseconds
                    )
            );
        }

        _blockedWorkers = CountBusyWorkers();
        ReadNewNames();
    }

    public void Dispose()
    {
        foreach (var probe in _probes.Values)
            probe.Dispose();
    }

    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int Sleep(uint microseconds);

    [DllImport("libc", EntryPoint = "waitid")]
    private static extern int WaitForChild(int type, int id, byte[] info, int options);

    // source: proc_pid_stat(5), fields 14 and 15
    private static bool IsChildWorking()
    {
        const int ExitedWithoutWaitingOrReaping = 0x4 | 0x1 | 0x1000000;
        if (WaitForChild(type: 0, id: 0, new byte[128], ExitedWithoutWaitingOrReaping) != 0)
            return false;
        try
        {
            var usage = string.Concat(
                from thread in Directory.GetDirectories(ThreadsFolder)
                from child in File.ReadAllText($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                let fields = File.ReadAllText($"/proc/{child}/stat").Split(' ')
                // A child has the name of the thread that starts it, until it has loaded its program.
                where fields[1] is "(restic)" or "(git)" or "(sh)" or "(sops)" or "(unshare)" or "(.NET"
                select $"{child} {(fields[2] == "S" ? "" : TimeProvider.System.GetTimestamp())} {fields[13]} {fields[14]} "
            );
            if (usage != _children.Usage)
                _children = (usage, TimeProvider.System.GetTimestamp());
            return usage != "" && TimeProvider.System.GetElapsedTime(_children.Since) < ChildPatience;
        }
        catch (IOException)
        {
            // A thread or a child has just ended.
            return true;
        }
    }

    private static int CountBusyWorkers()
    {
        ThreadPool.GetMaxThreads(out var max, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        return max - available;
    }

    // One pass is not enough: a thread can wake one that was already looked at, and then fall asleep itself.
    private bool IsIdle()
    {
        var completed = ThreadPool.CompletedWorkItemCount;
        return ThreadPool.PendingWorkItemCount == 0
            && !IsChildWorking()
            && AreAsleep(_threads)
            && AreAsleep(_threads = Directory.GetDirectories(ThreadsFolder))
            && !IsChildWorking()
            && ThreadPool.CompletedWorkItemCount == completed;
    }

    private bool AreAsleep(string[] threads)
    {
        if (ThreadPool.PendingWorkItemCount != 0)
            return false;

        // Many threads belong to the pool, which can tell by itself that none of them has work.
        var isPoolIdle = CountBusyWorkers() == 0;
        foreach (var thread in threads)
        {
            var name = _names.GetValueOrDefault(thread, "");
            var isIgnored = thread == _self || HousekeepingThreads.Contains(name) || (isPoolIdle && name == PoolThread);
            if (!isIgnored && !IsAsleep(thread))
                return false;
        }

        return true;
    }

    // A new thread has the name of its creator at first, so names are read only while the process is idle.
    private void ReadNewNames()
    {
        foreach (var thread in _probes.Keys.Where(thread => !_names.ContainsKey(thread)))
        {
            try
            {
                _names[thread] = File.ReadAllText($"{thread}/comm").TrimEnd();
            }
            catch (IOException)
            {
                // The thread has ended.
                _names[thread] = "";
            }
        }
    }

    private bool IsAsleep(string thread)
    {
        try
        {
            if (!_probes.TryGetValue(thread, out var probe))
                _probes[thread] = probe = new ThreadProbe(thread);
            return probe.IsAsleep();
        }
        catch (IOException)
        {
            // The thread has just ended.
            _probes.Remove(thread, out var ended);
            ended?.Dispose();
            _threads = Directory.GetDirectories(ThreadsFolder);
            return false;
        }
    }
}
