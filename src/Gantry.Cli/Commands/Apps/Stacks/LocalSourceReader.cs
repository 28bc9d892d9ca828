using Gantry.Cli.Client;
using Gantry.Compose.Projects;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Scans the sources of a stack's relative mounts, and adds what git knows about them.</summary>
/// <param name="folder">The project folder.</param>
/// <param name="answers">Those of the compose file and of the options.</param>
internal sealed class LocalSourceReader(
    CommandContext context,
    ProjectSourceScanner scanner,
    string folder,
    IReadOnlyList<FileAnswer> answers
)
{
    public async Task<List<ProjectSource>> ReadAsync(StackSpec stack, CancellationToken ct)
    {
        // Read-only sources too, because they may still have a volume.
        var git = new GitIndexReader(context.Time, context.Printer.WriteWarning);
        List<ProjectSource> sources = [];
        foreach (var source in scanner.Scan(stack, ct))
        {
            var path = Path.GetFullPath(source.Path, folder);
            var index = await git.ReadAsync(path, ct);
            var tracked = index?.Tracked ?? [];
            var part = source.Problem is null ? null : ScanPart(source.Path, tracked, ct);
            sources.Add(
                source with
                {
                    Tree = source.Tree?.MarkTracked(tracked.Contains),
                    Part = part is null ? null : part with { Tree = part.Tree.MarkTracked(tracked.Contains) },
                    Git = index is null ? null : GitIgnoreReader.Read(index.Checkout, path, source.Tree ?? part?.Tree),
                    HasNoOwners = !OperatingSystem.IsLinux(),
                }
            );
        }

        return sources;
    }

    /// <summary>Leaves out what was declared data or, if that is not enough, all that git does not track.</summary>
    private PartialProjectTree? ScanPart(string source, HashSet<string> tracked, CancellationToken ct)
    {
        var declared = answers
            .Where(answer => ProjectPath.Contains(source, answer.Path))
            .ToLookup(answer => answer.Kind, answer => ProjectPath.GetEntry(source, answer.Path));
        var (data, config) = (declared[FileAnswer.Data].ToList(), declared[FileAnswer.Config].ToList());
        var part = data.Exists(path => path.Length > 0) ? scanner.ScanPart(source, data.Contains, ct) : null;
        return part is null && tracked.Count + config.Count > 0
            ? scanner.ScanPart(
                source,
                entry =>
                    data.Contains(entry)
                    || !(tracked.Contains(entry) || config.Exists(path => ProjectFile.IsVisible(path, entry))),
                ct
            )
            : part;
    }
}
