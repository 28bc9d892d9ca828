using Gantry.Ingress.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Hosting;

/// <summary>
/// The process settings that server, worker and ingress apply before they read a key or accept a connection.
/// </summary>
internal static partial class ProcessLimits
{
    public static void Prepare(ILoggerFactory logs, bool dropsPrivileges = false)
    {
        _ = NativeMethods.RaiseOpenFiles();
        if (!NativeMethods.TryLockMemory(dropsPrivileges))
            LogMaySwap(logs.CreateLogger(typeof(ProcessLimits).FullName ?? ""));
    }

    [LoggerMessage(
        LogLevel.Warning,
        "This machine has swap, and secrets in Gantry's memory may be written to it. Give the process the capability IPC_LOCK, and no limit on locked memory (ulimit -l)"
    )]
    private static partial void LogMaySwap(ILogger log);
}
