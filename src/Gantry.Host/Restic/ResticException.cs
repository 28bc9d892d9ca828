using System.Text.RegularExpressions;

namespace Gantry.Host.Restic;

/// <summary>restic is missing, or has failed. The message says why.</summary>
public sealed partial class ResticException(string message, int exitCode = 1) : IOException(message)
{
    /// <summary>A snapshot was made, but it lacks files of its source that could not be read.</summary>
    /// <remarks>restic also exits with 3 if the parent snapshot is damaged, and the new one then cannot be restored.</remarks>
    public bool IsIncomplete => exitCode == 3 && !IsUnreadableData(Message);

    /// <summary>A check has found damage. It has no exit code of its own.</summary>
    public bool IsDamaged => Message.Contains("repository contains errors", StringComparison.Ordinal);

    public bool IsLocked => exitCode == 11;

    public bool IsWrongKey => exitCode == 12;

    /// <summary>Whether a message of restic says that a file of the repository is missing or damaged.</summary>
    public static bool IsUnreadableData(string message) => UnreadableDataRegex().IsMatch(message);

    // A request that restic repeats has "returned error" in place of "failed".
    [GeneratedRegex(@"Load\(<[^)]*\) failed|ciphertext verification failed|could not be loaded")]
    private static partial Regex UnreadableDataRegex();
}
