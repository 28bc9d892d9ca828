using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Worker.Docker;
using Gantry.Worker.Volumes;

namespace Gantry.Hosting;

/// <summary>A child process that resumes the containers of a backup if the worker dies or hangs. See decision 0060.</summary>
internal sealed class PauseWatchdog(Process process) : IDisposable
{
    /// <summary>The first argument of a watchdog. The engine's socket, the timeout and the container IDs follow.</summary>
    public const string Argument = "--pause-watchdog";

    /// <summary>The worker may have died with a request to pause on its way.</summary>
    private static readonly TimeSpan SettleDelay = TimeSpan.FromSeconds(1);

    /// <exception cref="IOException">The process cannot be started.</exception>
    public static PauseWatchdog Start(EngineAddress engine, IReadOnlyList<string> containers, TimeSpan timeout)
    {
        string[] arguments = [Argument, engine.SocketPath, $"{timeout}", .. containers];
        try
        {
            return new(
                Process.Start(
                    new ProcessStartInfo(Environment.ProcessPath ?? "", arguments) { RedirectStandardInput = true }
                )!
            );
        }
        catch (Win32Exception ex)
        {
            throw new IOException($"Cannot start the process that ends the pause after a crash: {ex.Message}", ex);
        }
    }

    public static async Task<int> RunAsync(string socket, string timeout, string[] containers, CancellationToken ct)
    {
        var time = TimeProvider.System;

        // The kernel closes standard input when the worker dies.
        await using var input = Console.OpenStandardInput();
        await Task.WhenAny(
            input.CopyToAsync(Stream.Null, ct),
            Task.Delay(TimeSpan.Parse(timeout, CultureInfo.InvariantCulture), time, ct)
        );
        await Task.Delay(SettleDelay, time, CancellationToken.None);
        using var engine = new DockerEngine(new EngineAddress(socket), time);
        try
        {
            await ContainerPauser.ResumeAsync(engine, containers, CancellationToken.None);
            return ExitCode.Ok;
        }
        catch (EngineException ex)
        {
            await Console.Error.WriteLineAsync($"Cannot resume the containers that a backup has paused: {ex.Message}");
            return ExitCode.Error;
        }
    }

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
    }
}
