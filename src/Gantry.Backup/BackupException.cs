namespace Gantry.Backup;

/// <summary>A backup cannot be made, stored or read. The message says why, and what to do.</summary>
public sealed class BackupException(string message, Exception? inner = null) : Exception(message, inner);
