using System.Globalization;
using System.Runtime.InteropServices;
using Gantry.Cli.Output;

namespace Gantry.Hosting;

/// <summary>
/// Stops the command of this process, and can then run another in its place. The process keeps its ID and its standard
/// streams, so whatever started it sees no exit.
/// </summary>
internal static partial class ProcessLifetime
{
    private static readonly CancellationTokenSource StopSource = new();
    private static volatile string[]? _nextCommand;
    private static volatile bool _isExiting;

    public static CancellationToken Stopping => StopSource.Token;

    /// <summary>Whether the process continues after its command has stopped.</summary>
    public static bool IsRestarting => _nextCommand is not null && !_isExiting;

    /// <summary>Stops the command and exits, even if a restart was requested.</summary>
    public static void Stop()
    {
        _isExiting = true;
        StopSource.Cancel();
    }

    /// <param name="command">The path of a program, and its arguments.</param>
    public static void Restart(string[] command)
    {
        _nextCommand = command;
        StopSource.Cancel();
    }

    /// <summary>Replaces the program if that was requested, and then does not return.</summary>
    public static int Finish(int exitCode)
    {
        if (_isExiting || _nextCommand is not { } command)
            return exitCode;
        _ = Execute(command[0], [.. command, null]);
        var reason = Marshal.GetLastPInvokeErrorMessage();
        Console.Error.WriteLine($"Cannot restart {command[0]}: {reason}. Start Gantry again.");
        return ExitCode.Error;
    }

    /// <summary>
    /// Waits for the children from before a restart, which .NET does not know. Otherwise an ingress that has exited
    /// would stay a zombie, and seem to be running. Call it before any process is started.
    /// </summary>
    public static void ReapInheritedChildren()
    {
        var list = $"/proc/self/task/{Environment.ProcessId}/children";
        if (!File.Exists(list))
            return;
        foreach (var child in File.ReadAllText(list).Split(' ', StringSplitOptions.RemoveEmptyEntries))
            new Thread(() => _ = Wait(int.Parse(child, CultureInfo.InvariantCulture), 0, 0))
            {
                IsBackground = true,
            }.Start();
    }

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execute(string path, string?[] arguments);

    [LibraryImport("libc", EntryPoint = "waitpid")]
    private static partial int Wait(int process, nint status, int options);
}
