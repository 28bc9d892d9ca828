using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Gantry.Compose.Projects;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Model.ProjectFiles;

namespace Gantry.Cli.Client;

/// <summary>Asks git which files it tracks, once for each checkout.</summary>
internal sealed class GitIndexReader(TimeProvider time, Action<string> warn)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, string[]?> _files = [];

    /// <param name="source">An absolute path, which need not exist.</param>
    /// <returns>Null if it is in no checkout, or git cannot read that.</returns>
    public async Task<TrackedFiles?> ReadAsync(string source, CancellationToken ct)
    {
        source = SymbolicLinkResolver.Resolve(source);
        if (ProjectBoundary.FindCheckout(source) is not { } checkout)
            return null;
        if (!_files.TryGetValue(checkout, out var files))
            files = _files[checkout] = await ListAsync(checkout, ct);

        var prefix = source[checkout.Length..].Replace(Path.DirectorySeparatorChar, '/').Trim('/');
        return files is null
            ? null
            : new(
                checkout,
                [
                    .. files
                        .Where(file => ProjectFile.Contains(prefix, file))
                        .SelectMany(file =>
                            ProjectFile.GetSelfAndFolders(file[prefix.Length..].TrimStart('/')).Append("")
                        ),
                ]
            );
    }

    private async Task<string[]?> ListAsync(string checkout, CancellationToken ct)
    {
        // The settings of a checkout can name any program as its monitor.
        var start = new ProcessStartInfo("git", ["-c", "core.fsmonitor=", "ls-files", "-z", "--recurse-submodules"])
        {
            WorkingDirectory = checkout,
            StandardOutputEncoding = Encoding.UTF8,
        };
        try
        {
            var result = await ChildProcess.RunAsync(start, Stream.Null, Timeout, time, ct);
            if (result.IsOk)
                return result.Output.Split('\0', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (Exception ex) when (ex is Win32Exception or TimeoutException)
        {
            // Reported below.
        }

        warn(
            $"'git ls-files' fails in {checkout}, so files in writable mounts count as untracked. Run it there to see why."
        );
        return null;
    }
}

/// <param name="Checkout">The root of the checkout.</param>
/// <param name="Tracked">The tracked files and their folders, relative to the source.</param>
internal sealed record TrackedFiles(string Checkout, HashSet<string> Tracked);
