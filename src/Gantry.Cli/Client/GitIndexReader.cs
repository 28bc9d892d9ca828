using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Gantry.Host.Processes;
using Gantry.Model.ProjectFiles;

namespace Gantry.Cli.Client;

/// <summary>Asks git which files of a mounted folder it tracks.</summary>
internal static class GitIndexReader
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Sets <see cref="ProjectFile.IsTracked"/>. Without git or a checkout, no file is tracked.</summary>
    public static async Task<ProjectSource> MarkTrackedAsync(
        ProjectSource source,
        string projectFolder,
        TimeProvider time,
        CancellationToken ct
    )
    {
        if (source.Tree is not { Files.Count: > 1 } tree)
            return source;

        var files = await ListAsync(Path.GetFullPath(source.Path, projectFolder), time, ct);
        var tracked = files.SelectMany(ProjectFile.GetSelfAndFolders).ToHashSet();
        return source with { Tree = tree.MarkTracked(tracked.Contains) };
    }

    private static async Task<string[]> ListAsync(string folder, TimeProvider time, CancellationToken ct)
    {
        // The settings of a checkout can name any program as its monitor.
        var start = new ProcessStartInfo("git", ["-c", "core.fsmonitor=", "ls-files", "-z", "--recurse-submodules"])
        {
            WorkingDirectory = folder,
            StandardOutputEncoding = Encoding.UTF8,
        };
        try
        {
            var result = await ChildProcess.RunAsync(start, Stream.Null, Timeout, time, ct);
            return result.IsOk ? result.Output.Split('\0', StringSplitOptions.RemoveEmptyEntries) : [];
        }
        catch (Exception ex) when (ex is Win32Exception or TimeoutException)
        {
            return [];
        }
    }
}
