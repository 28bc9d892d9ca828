using System.Collections.Concurrent;
using System.Diagnostics;

namespace Gantry.SystemTests.Testing;

/// <summary>A program that runs until it is disposed.</summary>
internal sealed class BackgroundProgram : IDisposable
{
    private readonly Process _process;
    private readonly ConcurrentQueue<string?> _lines = [];

    public BackgroundProgram(params string[] command)
    {
        _process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    public bool HasExited => _process.HasExited;

    public Task WaitForOutputAsync(string text, CancellationToken ct) =>
        Eventually.HoldsAsync(
            _ => Task.FromResult(Output.Contains(text, StringComparison.Ordinal)),
            Eventually.StartTimeout,
            () => Task.FromResult($"{_process.StartInfo.FileName} prints '{text}':\n{Output}"),
            ct
        );

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }
}
