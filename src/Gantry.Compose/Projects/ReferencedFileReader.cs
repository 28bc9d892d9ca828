using Gantry.Compose.Merging;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Projects;

/// <summary>
/// Reads the files that compose files refer to, directly or indirectly, and looks up the variables that any of them
/// uses.
/// </summary>
/// <param name="folder">The project folder.</param>
/// <param name="boundary">No file may lie outside it. Null allows that.</param>
/// <param name="find">Looks up a variable in the environment and the project's env files.</param>
/// <param name="ownEnvFiles">
/// The project's own env files, absolute. They add nothing new to an include, so they are not sent.
/// </param>
internal sealed class ReferencedFileReader(
    string folder,
    ProjectBoundary? boundary,
    Func<string, string?> find,
    IReadOnlyCollection<string> ownEnvFiles
)
{
    // More than the compose reader accepts; it reports the error.
    private const int MaxIncludes = 1_000;

    private readonly Dictionary<string, BundleFile?> _read = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);
    private int _includes;

    /// <summary>The files, in the order in which they were first referred to.</summary>
    public IReadOnlyList<BundleFile> Files => [.. _read.Values.OfType<BundleFile>()];

    public IReadOnlyDictionary<string, string> Variables => _variables;

    /// <summary>Cache of the parsed compose files.</summary>
    public ParsedYamlCache Texts { get; } = new();

    /// <exception cref="ProjectException">A file cannot be read or lies outside the project.</exception>
    public async Task GatherAsync(IReadOnlyList<BundleFile> composeFiles, CancellationToken ct)
    {
        ResolveVariables(ComposeFileReferences.Collect(composeFiles, _variables, Texts).Variables);
        await GatherAsync(
            ComposeFileReferences.Collect(composeFiles, _variables, Texts),
            new IncludeScope(null, [], []),
            ct
        );
    }

    private async Task GatherAsync(ComposeFileReferences references, IncludeScope scope, CancellationToken ct)
    {
        var open = new Queue<ReferencedFile>(references.Files);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (open.TryDequeue(out var next))
        {
            if (!seen.Add(next.Path) || await ReadAsync(next, ct) is not { } file)
                continue;
            if (next.Kind is ReferencedFileKind.EnvFile)
                ResolveVariables(ComposeFileReferences.FindEnvFileVariables(file.Content));
            if (next.Kind is not ReferencedFileKind.Compose)
                continue;

            ResolveVariables(ComposeFileReferences.CollectFromBase(file, _variables).Variables);
            foreach (var additional in ComposeFileReferences.CollectFromBase(file, GetVariables(scope)).Files)
                open.Enqueue(additional);
        }

        foreach (var include in references.Includes)
            await GatherAsync(include, scope, ct);
    }

    private async Task GatherAsync(ReferencedInclude include, IncludeScope parent, CancellationToken ct)
    {
        // Cycles are reported when the bundle is read.
        if (include.Paths.Any(parent.Chain.Contains) || ++_includes > MaxIncludes)
            return;
        var envFiles = new List<BundleFile>();
        foreach (var needed in include.EnvFiles)
        {
            if (
                (!needed.IsRequired && ownEnvFiles.Contains(Path.GetFullPath(needed.Path, folder)))
                || await ReadAsync(needed, ct) is not { } file
            )
                continue;
            ResolveVariables(ComposeFileReferences.FindEnvFileVariables(file.Content));
            envFiles.Add(file);
        }

        var files = new List<BundleFile>();
        foreach (var path in include.Paths)
        {
            if (await ReadAsync(new ReferencedFile(path, true, ReferencedFileKind.Compose), ct) is { } file)
                files.Add(file);
        }

        var scope = new IncludeScope(parent, envFiles, [.. parent.Chain, .. include.Paths]);
        ResolveVariables(ComposeFileReferences.CollectFromInclude(include, files, _variables).Variables);
        await GatherAsync(ComposeFileReferences.CollectFromInclude(include, files, GetVariables(scope)), scope, ct);
    }

    private IReadOnlyDictionary<string, string> GetVariables(IncludeScope scope)
    {
        if (scope.Parent is null)
            return _variables;
        var parent = GetVariables(scope.Parent);
        return parent.Merge(IncludedFileVariableResolver.ResolveAdditional(parent, scope.EnvFiles, out _));
    }

    private void ResolveVariables(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            if (find(name) is not { } value)
                continue;
            _variables[name] = value;

            // The value may be the start of a bind mount's source.
            if (value is ['~', ..] && find("HOME") is { } home)
                _variables["HOME"] = home;
        }
    }

    private async Task<BundleFile?> ReadAsync(ReferencedFile file, CancellationToken ct)
    {
        if (_read.TryGetValue(file.Path, out var known))
            return known;
        var full = Path.GetFullPath(file.Path, folder);
        if (boundary?.Contains(full) == false)
        {
            throw new ProjectException(
                ProjectFailure.Invalid,
                $"The compose file refers to {file.Path}, which is outside the project directory {folder}.",
                "Move the file into the project directory, or allow it with --allow-outside."
            );
        }

        // Reading the bundle reports which line refers to the missing file.
        return _read[file.Path] = File.Exists(full)
            ? new BundleFile(
                file.Path,
                await ComposeProjectFileReader.ReadAsync(DescribeKind(file.Kind), file.Path, full, ct)
            )
            : null;
    }

    private static string DescribeKind(ReferencedFileKind kind) =>
        kind switch
        {
            ReferencedFileKind.EnvFile => "env file",
            ReferencedFileKind.LabelFile => "label file",
            ReferencedFileKind.SeccompProfile => "seccomp profile",
            ReferencedFileKind.Certificate => "certificate",
            ReferencedFileKind.Compose => "compose file",
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

    /// <param name="Parent">Null for the project's own files.</param>
    /// <param name="Chain">The files that include this one, by path.</param>
    private sealed record IncludeScope(
        IncludeScope? Parent,
        IReadOnlyList<BundleFile> EnvFiles,
        IReadOnlyList<string> Chain
    );
}
