using System.Diagnostics;
using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// The same registry on the loopback of every machine, where an engine needs neither TLS nor login. Tags resolve
/// immediately, and every machine has the image.
/// </summary>
internal sealed class MachineRegistries : IAsyncDisposable
{
    private const string Host = "127.0.0.1:5000";

    public const string Image = Host + "/busybox:1.36";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gb-registry-");
    private readonly List<Process> _processes = [];

    private string ConfigPath => Path.Combine(_folder.FullName, "config.yml");

    public static async Task<MachineRegistries> StartAsync(
        IReadOnlyList<LabMachine> machines,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var registries = new MachineRegistries();
        try
        {
            await File.WriteAllTextAsync(
                registries.ConfigPath,
                $$"""
                version: 0.1
                log: {level: error}
                storage:
                  filesystem: {rootdirectory: "{{registries._folder.FullName}}/data"}
                http: {addr: "{{Host}}"}
                """,
                ct
            );
            foreach (var machine in machines)
                registries.Start(machine);
            await machines[0].Engine.RunDockerAsync(ct, "tag", LocalEngine.Busybox, Image);
            await PushAsync(machines[0], time, ct);
            foreach (var machine in machines.Skip(1))
                await machine.Engine.RunDockerAsync(ct, "pull", "-q", Image);
            return registries;
        }
        catch
        {
            await registries.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private void Start(LabMachine machine)
    {
        IReadOnlyList<string> command = [.. machine.Network.Enter, "docker-registry", "serve", ConfigPath];
        var process = Process.Start(
            new ProcessStartInfo(command[0], command.Skip(1))
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
            }
        ) ?? throw new InvalidOperationException("docker-registry did not start.");

        // Drain the pipes, or the registry blocks when they fill up.
        process.ErrorDataReceived += (_, _) => { };
        process.OutputDataReceived += (_, _) => { };
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        _processes.Add(process);
    }

    private static async Task PushAsync(LabMachine machine, TimeProvider time, CancellationToken ct)
    {
        var begin = time.GetTimestamp();
        while (true)
        {
            try
            {
                await machine.Engine.RunDockerAsync(ct, "push", "-q", Image);
                return;
            }
            catch (InvalidOperationException) when (time.GetElapsedTime(begin) < WaitTimeout)
            {
                // It does not listen yet.
                await Task.Delay(Pause, time, ct);
            }
        }
    }
}
