using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Gantry.Host.Files;

namespace Gantry.Worker.Provisioning.HostServices;

/// <summary>Runs each service in a session of its own, on nodes without systemd.</summary>
/// <param name="folder">Gets a <c>.pid</c> and a <c>.log</c> file for each service.</param>
internal sealed partial class DetachedProcessManager(string folder, TimeProvider time) : IHostServiceManager
{
    private const int Hangup = 1;
    private const int Kill = 9;
    private const int Terminate = 15;
    private const long MaxLogBytes = 16 << 20;
    private const string Redirect = """log=$1; shift; exec setsid "$@" >>"$log" 2>&1 </dev/null""";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public async Task<bool> IsRunningAsync(string name, CancellationToken ct)
    {
        // Nothing else rotates the log, and this is called every few seconds.
        if (new FileInfo(GetLogPath(name)) is { Exists: true, Length: > MaxLogBytes } log)
            await File.WriteAllTextAsync(log.FullName, "", ct);
        return FindProcessId(name) is not null;
    }

    public async Task StartAsync(HostServiceSpec service, CancellationToken ct)
    {
        await File.WriteAllTextAsync(GetLogPath(service.Name), "", ct);
        using var process = Process.Start(
            HostProgram.CreateStartInfo("/bin/sh", ["-c", Redirect, "sh", GetLogPath(service.Name), .. service.Command])
        )!;
        DurableFile.Write(GetPidPath(service.Name), Encoding.ASCII.GetBytes(Identify(process.Id) ?? ""));
    }

    public Task ReloadAsync(string name, CancellationToken ct)
    {
        if (FindProcessId(name) is { } id)
            _ = SendSignal(id, Hangup);
        return Task.CompletedTask;
    }

    public async Task StopAsync(string name, CancellationToken ct)
    {
        if (FindProcessId(name) is { } id)
        {
            // A negative ID stands for the process group.
            _ = SendSignal(-id, Terminate);
            for (
                var since = time.GetTimestamp();
                FindProcessId(name) is not null;
                await Task.Delay(PollInterval, time, ct)
            )
            {
                if (time.GetElapsedTime(since) > StopTimeout)
                    _ = SendSignal(-id, Kill);
            }
        }

        if (Directory.Exists(folder))
        {
            File.Delete(GetPidPath(name));
            File.Delete(GetLogPath(name));
        }
    }

    public async Task<string> ReadLastOutputAsync(string name, CancellationToken ct) =>
        File.Exists(GetLogPath(name)) ? HostProgram.Shorten(await File.ReadAllTextAsync(GetLogPath(name), ct)) : "";

    /// <summary>Returns the ID, the start time and the boot of a process, because IDs are reused.</summary>
    /// <returns>Null if it has ended.</returns>
    private static string? Identify(int id)
    {
        try
        {
            // source: proc_pid_stat(5). The state is field 3 and the start time field 22; the name before them may have spaces.
            var status = File.ReadAllText($"/proc/{id}/stat");
            var fields = status[(status.LastIndexOf(')') + 2)..].Split(' ');
            return fields[0] == "Z" ? null : $"{id} {fields[19]} {NodeRebooter.ReadBootId()}";
        }
        catch (IOException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int id, int signal);

    private int? FindProcessId(string name) =>
        File.Exists(GetPidPath(name))
        && File.ReadAllText(GetPidPath(name)) is var identity
        && int.TryParse(identity.Split(' ')[0], CultureInfo.InvariantCulture, out var id)
        && Identify(id) == identity
            ? id
            : null;

    private string GetPidPath(string name) => Path.Combine(folder, $"{name}.pid");

    private string GetLogPath(string name) => Path.Combine(folder, $"{name}.log");
}
