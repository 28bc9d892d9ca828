using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Testing.Docker;
using Microsoft.Win32.SafeHandles;

namespace Gantry.SystemTests.Clients;

/// <summary>A pseudo-terminal through which a test types input and reads a program's output.</summary>
internal sealed partial class PseudoTerminal : IDisposable
{
    private const int MaxNameLength = 128;

    private readonly SafeFileHandle _master;
    private readonly SafeFileHandle _slave;
    private readonly FileDescriptorStream _keys;
    private readonly FileDescriptorStream _paper;

    private PseudoTerminal(SafeFileHandle master, string path)
    {
        _master = master;
        Path = path;

        // One for each direction: a stream serves one reader or writer at a time, and .NET's file streams refuse this
        // device.
        var descriptor = (int)master.DangerousGetHandle();
        (_keys, _paper) = (new FileDescriptorStream(descriptor), new FileDescriptorStream(descriptor));

        // Keep the slave open until all output is written. While no process has it open, reads end immediately, even
        // before the first program starts.
        _slave = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
    }

    /// <summary>The path of the slave device, on which programs run.</summary>
    public string Path { get; }

    public static async Task<PseudoTerminal> OpenAsync(int rows, int columns, CancellationToken ct)
    {
        var master = File.OpenHandle("/dev/ptmx", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var terminal = new PseudoTerminal(master, GetPath(master));
        await terminal.ResizeAsync(rows, columns, ct);
        return terminal;
    }

    /// <summary>Resizes the terminal, which sends SIGWINCH to the programs that it controls.</summary>
    public Task ResizeAsync(int rows, int columns, CancellationToken ct) =>
        SttyAsync(
            ct,
            "rows",
            rows.ToString(CultureInfo.InvariantCulture),
            "cols",
            columns.ToString(CultureInfo.InvariantCulture)
        );

    /// <returns>All settings, as <c>stty -a</c> says them.</returns>
    public Task<string> SettingsAsync(CancellationToken ct) => SttyAsync(ct, "-a");

    public ValueTask TypeAsync(string keys, CancellationToken ct) => _keys.WriteAsync(Encoding.UTF8.GetBytes(keys), ct);

    /// <returns>The number of bytes read, or 0 when no writer is left.</returns>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken ct)
    {
        try
        {
            return await _paper.ReadAsync(buffer, ct);
        }
        catch (IOException)
        {
            // The kernel returns EIO when no process has the slave open.
            return 0;
        }
    }

    /// <summary>Closes the slave, so that reading ends after the remaining output.</summary>
    public void Leave() => _slave.Dispose();

    public void Dispose()
    {
        _slave.Dispose();
        _keys.Dispose();
        _paper.Dispose();
        _master.Dispose();
    }

    private Task<string> SttyAsync(CancellationToken ct, params string[] settings) =>
        HostTool.RunAsync(ct, ["stty", "-F", Path, .. settings]);

    private static string GetPath(SafeFileHandle master)
    {
        var name = new byte[MaxNameLength];
        if (Unlock(master) != 0 || NameOf(master, name, MaxNameLength) != 0)
            throw new IOException("This machine gives no pseudo-terminals.");
        return Encoding.UTF8.GetString(name.AsSpan(0, name.AsSpan().IndexOf((byte)0)));
    }

    [LibraryImport("libc", EntryPoint = "unlockpt")]
    private static partial int Unlock(SafeFileHandle master);

    [LibraryImport("libc", EntryPoint = "ptsname_r")]
    private static partial int NameOf(SafeFileHandle master, [Out] byte[] name, nuint length);
}
