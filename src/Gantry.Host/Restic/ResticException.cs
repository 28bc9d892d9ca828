namespace Gantry.Host.Restic;

/// <summary>restic is missing, or has failed. The message says why.</summary>
public sealed class ResticException(string message, int exitCode = 1) : IOException(message)
{
    /// <summary>A snapshot was made, but it lacks files that could not be read.</summary>
    public bool IsIncomplete => exitCode == 3;

    /// <summary>A check has found damage. It has no exit code of its own.</summary>
    public bool IsDamaged => Message.Contains("repository contains errors", StringComparison.Ordinal);

    public bool IsLocked => exitCode == 11;

    public bool IsWrongKey => exitCode == 12;
}
