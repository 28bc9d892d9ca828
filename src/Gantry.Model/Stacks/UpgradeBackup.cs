namespace Gantry.Model.Stacks;

/// <summary>The backups that a stack revision waits for, because it gives databases another image.</summary>
/// <param name="Services">The names of those databases within the stack.</param>
public sealed record UpgradeBackup(int Revision, IReadOnlyList<string> Services)
{
    /// <summary>The <see cref="Backups.BackupStatus.Requests"/> that each plan must reach, by its name. Null until they are requested.</summary>
    public IReadOnlyDictionary<string, int>? Requests { get; init; }

    /// <summary>Null while the revision waits.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Why a backup has failed; null if none has.</summary>
    public string? Problem { get; init; }
}
