using System.Diagnostics;

namespace Gantry.Host.Processes;

/// <summary>
/// A named point at which a test can kill the process, as <c>kill -9</c> would. Off unless the process was started with
/// <c>GANTRY_FAILPOINT=name</c> or <c>name:n</c> (the n-th time it is reached); it can only be enabled through the
/// environment.
/// </summary>
public static class Failpoint
{
    public const string Variable = "GANTRY_FAILPOINT";

    private static readonly string? Armed = Environment.GetEnvironmentVariable(Variable);
    private static int _passed;

    public static void Hit(string name)
    {
        if (Armed is not null)
            HitArmed(name, Armed);
    }

    private static void HitArmed(string name, string armed)
    {
        var parts = armed.Split(':', 2);
        var killAt = parts.Length == 2 && int.TryParse(parts[1], out var n) ? n : 1;
        if (parts[0] != name || Interlocked.Increment(ref _passed) != killAt)
            return;

        using var self = Process.GetCurrentProcess();
        self.Kill();
    }
}
