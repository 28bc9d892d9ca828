using System.ComponentModel;
using System.Diagnostics;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Model.Backups;

namespace Gantry.Host.Restic;

/// <summary>Finds restic on this machine, and has a folder for its temporary files.</summary>
public sealed class ResticProgram(string dataDirectory, TimeProvider time)
{
    public const string MissingMessage =
        "Backups of volumes need restic 0.18 or newer, which this machine lacks. Install Gantry's package, which contains it, or put restic in PATH.";

    private static readonly Version Oldest = new(0, 18);
    private static readonly TimeSpan VersionTimeout = TimeSpan.FromSeconds(30);

    private string? _path;

    /// <summary>Where a node saves the copy that it gets from the leader.</summary>
    public string DownloadPath => Path.GetFullPath(Path.Combine(dataDirectory, "restic"));

    /// <summary>On a disk, unlike <c>/tmp</c>. A node deletes it when it starts.</summary>
    public string WorkFolder => Path.GetFullPath(Path.Combine(dataDirectory, "restic-work"));

    /// <returns>Null if this machine has no restic that is new enough.</returns>
    public async Task<string?> FindAsync(CancellationToken ct)
    {
        if (File.Exists(_path))
            return _path;
        foreach (var path in ProgramLocator.FindAll("restic").Append(DownloadPath).Where(File.Exists))
        {
            if (await IsSupportedAsync(path, ct))
                return _path = path;
        }

        return null;
    }

    /// <exception cref="ResticException">This machine has no restic.</exception>
    public async Task<ResticClient> OpenAsync(RepositoryAccess repository, CancellationToken ct) =>
        new(await FindAsync(ct) ?? throw new ResticException(MissingMessage), repository, WorkFolder, time);

    private async Task<bool> IsSupportedAsync(string path, CancellationToken ct)
    {
        try
        {
            var start = new ProcessStartInfo(path, "version");
            var result = await ChildProcess.RunAsync(start, Stream.Null, VersionTimeout, time, ct);
            return result.Output.Split(' ', '-') is ["restic", var number, ..]
                && Version.TryParse(number, out var version)
                && version >= Oldest;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
