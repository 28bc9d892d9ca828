namespace Gantry.Model.Volumes;

/// <summary>A user has taken the data of a volume back in time. Copies from before that have the data that was replaced.</summary>
/// <param name="Backup">The ID of the backup that has exactly the restored data; null if none has.</param>
public sealed record VolumeRestore(DateTimeOffset At, string? Backup = null);
