using Gantry.Compose.Mapping;
using Gantry.Host.Files;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Projects;

/// <summary>
/// Reads the files with the values of configs and secrets. Their content goes into the bundle, so that the server opens
/// no local paths.
/// </summary>
/// <param name="bundle">The files that were read already.</param>
/// <param name="boundary">No file may lie outside it. Null allows that.</param>
/// <param name="find">Looks up a variable in the environment and the project's env files.</param>
internal sealed class SecretFileReader(Bundle bundle, ProjectBoundary? boundary, Func<string, string?> find)
{
    private string Folder => bundle.ProjectDirectory!;

    /// <exception cref="ProjectException">A file is missing, lies outside the project or cannot be read.</exception>
    public async Task<IReadOnlyList<BundleFile>> ReadAsync(StackSpec stack, CancellationToken ct)
    {
        var files = new List<BundleFile>();
        foreach (var (kind, path) in ListFiles(stack))
        {
            if (ValidateFile(kind, path) is { } problem)
                throw new ProjectException(
                    ProjectFailure.Invalid,
                    problem,
                    "Create the file inside the project directory, or allow other locations with --allow-outside."
                );
            files.Add(
                AddPermissions(
                    BundleFile.FromBytes(
                        path,
                        await ComposeProjectFileReader.ReadBytesAsync(kind, path, GetFullPath(path), ct)
                    )
                )
            );
        }

        return files;
    }

    /// <returns>One sentence for each file that a deploy could not read.</returns>
    public IEnumerable<string> FindProblems(StackSpec stack) =>
        ListFiles(stack).Select(f => ValidateFile(f.Kind, f.Path)).OfType<string>();

    /// <summary>Returns the values that come from the user's variables; unset ones are omitted.</summary>
    public IReadOnlyDictionary<string, string> ReadVariables(StackSpec stack)
    {
        var names = stack
            .Secrets.Select(s => s.Environment)
            .Concat(stack.Configs.Select(c => c.Environment))
            .OfType<string>()
            .Distinct();
        return names.Where(n => find(n) is not null).ToDictionary(n => n, n => find(n)!, StringComparer.Ordinal);
    }

    private IEnumerable<(string Kind, string Path)> ListFiles(StackSpec stack) =>
        stack
            .Configs.Select(c => ("config file", c.File))
            .Concat(
                stack
                    .Secrets.Where(s => s.Variable is null || bundle.Find(s.File!) is null)
                    .Select(s => ("secret file", s.File))
            )
            .Where(f => f.Item2 is not null)
            .DistinctBy(f => f.Item2)
            .Select(f => (f.Item1, f.Item2!));

    private BundleFile AddPermissions(BundleFile file)
    {
        if (!OperatingSystem.IsLinux())
            return file;

        // The links of a pipe such as /dev/stdin lead to no file.
        var path = SymbolicLinkResolver.Resolve(GetFullPath(file.Path));
        if (!File.Exists(path) || !Directory.Exists(Folder))
            return file;
        var (own, checkout) = (
            UnixFileSystem.GetLinkStatus(path),
            UnixFileSystem.GetLinkStatus(SymbolicLinkResolver.Resolve(Folder))
        );
        return SecretFilePermissions.Describe(
            file,
            own.Mode,
            new(own.User, own.Group),
            new(checkout.User, checkout.Group)
        );
    }

    private string? ValidateFile(string kind, string path)
    {
        var full = GetFullPath(path);
        if (boundary?.Contains(full) == false)
            return $"The {kind} {path} is outside the project directory {Folder}.";
        return File.Exists(full) ? null : $"The {kind} {path} does not exist.";
    }

    private string GetFullPath(string path) =>
        path.StartsWith("~/", StringComparison.Ordinal) && find("HOME") is { } home
            ? Path.Combine(home, path[2..])
            : Path.GetFullPath(path, Folder);
}
