using System.CommandLine;
using System.Runtime.InteropServices;
using Gantry.Cli.Output;

namespace Gantry.Hosting;

/// <summary>
/// The hidden command that turns into etcd, after asking the kernel to kill it together with its manager. An etcd member
/// that outlived a crashed manager would delay the election, and block the manager's next start.
/// </summary>
internal static partial class RunEtcdCommand
{
    private const string Name = "run-etcd";

    // source: prctl(2), signal(7)
    private const int SetParentDeathSignal = 1;
    private const int KillSignal = 9;

    /// <summary>Returns the command line that runs this command with a binary of Gantry.</summary>
    public static string[] GetLauncher(string gantry) => [gantry, "server", Name];

    public static Command Create()
    {
        var binary = new Argument<string>("FILE") { Description = "Path of etcd" };
        var parent = new Argument<int>("PID") { Description = "Process ID of the manager" };
        var command = new Command(Name, "Run the etcd member of this manager") { binary, parent };
        command.Hidden = true;
        command.SetAction(parseResult => Run(parseResult.GetRequiredValue(binary), parseResult.GetValue(parent)));
        return command;
    }

    private static int Run(string binary, int parent)
    {
        // Ctrl+C must not reach etcd: the manager needs it to hand over.
        _ = SetSession();
        if (ControlProcess(SetParentDeathSignal, KillSignal, 0, 0, 0) == 0 && GetParentId() == parent)
            _ = Execute(binary, [binary, null]);
        throw new CliException(ExitCode.Error, $"Cannot run {binary}: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    [LibraryImport("libc", EntryPoint = "setsid")]
    private static partial int SetSession();

    [LibraryImport("libc", EntryPoint = "getppid")]
    private static partial int GetParentId();

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static partial int ControlProcess(int option, nint second, nint third, nint fourth, nint fifth);

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments);
}
