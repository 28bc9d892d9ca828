using System.Text.RegularExpressions;
using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Derives the command that loads a dump from the command that makes it. Pure.</summary>
internal static partial class LoadCommands
{
    /// <returns>A command that changes no existing database; null if none is known.</returns>
    public static string? Suggest(Snapshot state, VolumeBackup backup)
    {
        if (!backup.Snapshots.Any(snapshot => snapshot.IsDump))
            return null;

        var service = state.GetServices(backup.Stack).FirstOrDefault(candidate => backup.BelongsTo(candidate.FullName));
        var dump = string.Join(' ', service?.FileSpec.Backup?.Dump ?? []);

        // A dump that is compressed, or that creates its own database, needs another command.
        if (!PlainDumpRegex().IsMatch(dump) || OtherOutputRegex().IsMatch(dump))
            return null;

        var user = UserRegex().Match(dump) is { Success: true } match ? $" -U {match.Groups[1].Value}" : "";
        var load = ArchiveRegex().IsMatch(dump)
            ? $"pg_restore{user} --single-transaction -d restored"
            : $"psql{user} -v ON_ERROR_STOP=1 --single-transaction restored";
        return $"createdb{user} restored && {load}";
    }

    [GeneratedRegex(@"(^|[ /])pg_dump( |$)")]
    private static partial Regex PlainDumpRegex();

    [GeneratedRegex(@"\|| -C\b| --create| -Z| --compress")]
    private static partial Regex OtherOutputRegex();

    [GeneratedRegex(@" (?:-U ?|--username[= ])(\S+)")]
    private static partial Regex UserRegex();

    [GeneratedRegex(" (-F ?|--format[= ])[ct]")]
    private static partial Regex ArchiveRegex();
}
