using System.Diagnostics;
using System.Text;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Runs a program in its own session on a pseudo-terminal, so that Ctrl-C and resizing work as in a real terminal.
/// </summary>
internal sealed class TerminalProcess : IDisposable
{
    public const int Rows = 40;
    public const int Columns = 120;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    private readonly StringBuilder _printed = new();
    private readonly PseudoTerminal _terminal;
    private readonly Process _process;
    private readonly Task _reading;

    private TerminalProcess(PseudoTerminal terminal, Process process, CancellationToken ct)
    {
        _terminal = terminal;
        _process = process;
        _reading = ReadAsync(ct);
    }

    /// <summary>The raw output so far.</summary>
    public string Printed
    {
        get
        {
            lock (_printed)
                return _printed.ToString();
        }
    }

    /// <param name="start">Its program and arguments, folder and environment.</param>
    public static async Task<TerminalProcess> StartAsync(
        ProcessStartInfo start,
        CancellationToken ct,
        int columns = Columns
    )
    {
        var terminal = await PseudoTerminal.OpenAsync(Rows, columns, ct);

        // .NET can start programs only on pipes or on its own terminal. The shell redirects all three streams to the
        // pseudo-terminal, and setsid makes it the controlling terminal. Both exec the program, which preserves the PID
        // and exit code. env resets SIGINT, which is ignored when the tests run as a background job.
        string[] words =
        [
            "-c",
            "exec setsid --ctty env --default-signal=INT \"$@\" <\"$0\" >\"$0\" 2>\"$0\"",
            terminal.Path,
            start.FileName,
            .. start.ArgumentList,
        ];
        start.FileName = "/bin/sh";
        start.ArgumentList.Clear();
        foreach (var word in words)
            start.ArgumentList.Add(word);
        return new TerminalProcess(terminal, Process.Start(start)!, ct);
    }

    public ValueTask TypeAsync(string keys, CancellationToken ct) => _terminal.TypeAsync(keys, ct);

    public Task ResizeAsync(int rows, int columns, CancellationToken ct) => _terminal.ResizeAsync(rows, columns, ct);

    public Task<string> SettingsAsync(CancellationToken ct) => _terminal.SettingsAsync(ct);

    public Task UntilPrintedAsync(string text, CancellationToken ct) =>
        Eventually.HoldsAsync(
            _ => Task.FromResult(Printed.Contains(text, StringComparison.Ordinal)),
            Eventually.WaitTimeout,
            () => Task.FromResult($"'{text}' is printed. This was: {Printed}"),
            ct
        );

    public async Task<int> ExitAsync(CancellationToken ct)
    {
        try
        {
            await _process.WaitForExitAsync(ct).WaitAsync(WaitTimeout, TimeProvider.System, ct);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"It has not ended within {WaitTimeout.TotalSeconds} s. It printed: {Printed}");
        }

        _terminal.Leave();
        await _reading;
        return _process.ExitCode;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        _process.Dispose();
        _terminal.Dispose();
    }

    private async Task ReadAsync(CancellationToken ct)
    {
        var buffer = new byte[4096];
        var decoder = Encoding.UTF8.GetDecoder();
        var letters = new char[buffer.Length];
        while (await _terminal.ReadAsync(buffer, ct) is var count and > 0)
        {
            var decoded = decoder.GetChars(buffer, 0, count, letters, 0);
            lock (_printed)
                _printed.Append(letters, 0, decoded);
        }
    }
}
