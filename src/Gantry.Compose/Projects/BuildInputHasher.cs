using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Compose.Projects;

/// <summary>Computes a hash of what an image is built from: its <c>build</c> section, the Dockerfile and the contexts.</summary>
/// <param name="folder">The project folder.</param>
/// <param name="root">If set, nothing outside this folder is read, and its path is no part of the hash.</param>
public sealed class BuildInputHasher(string folder, string? root)
{
    private readonly ProjectBoundary? _boundary = root is null ? null : new(root, home: null) { Root = root };
    private readonly Dictionary<string, string> _fileHashes = [];

    /// <summary>Counts the contexts that were read so far.</summary>
    public int Contexts { get; private set; }

    /// <param name="skipped">Full paths of files and folders that do not count.</param>
    /// <returns>SHA-256, hexadecimal. A context that is a URL counts only with that URL.</returns>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public string Compute(BuildSpec build, IReadOnlySet<string> skipped, CancellationToken ct)
    {
        var dockerfile = GetFullPath(Path.Combine(build.Context, build.Dockerfile ?? "Dockerfile"));
        var main = GetFullPath(build.Context);
        var contexts = build
            .AdditionalContexts.Values.Prepend(build.Context)
            .Select(GetFullPath)
            .Where(path => IsInside(path) && Directory.Exists(path));
        return Hash([
            JsonWithoutDefaults.Write(build),
            IsOwnFile(dockerfile) ? HashFile(dockerfile) : "",
            .. contexts.Select(context => HashContext(context, context == main ? dockerfile : null, skipped, ct)),
        ]);
    }

    public string GetFullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, folder));

    /// <param name="dockerfile">Null for an additional context, to which the ignore file of the Dockerfile does not apply.</param>
    private string HashContext(string context, string? dockerfile, IReadOnlySet<string> skipped, CancellationToken ct)
    {
        Contexts++;
        var general = Path.Combine(context, ".dockerignore");
        var ignoreFile = Array.Find<string>(
            dockerfile is null ? [general] : [$"{dockerfile}.dockerignore", general],
            IsOwnFile
        );
        var ignored = DockerIgnoreFile.Read(ignoreFile);
        return Hash(List(new DirectoryInfo(context)));

        // Git changes its own folder at almost every command.
        IEnumerable<string> List(DirectoryInfo parent) =>
            parent
                .EnumerateFileSystemInfos()
                .Where(entry =>
                    !skipped.Contains(entry.FullName) && entry.FullName != ignoreFile && entry.Name != ".git"
                )
                .OrderBy(entry => entry.Name, StringComparer.Ordinal)
                .SelectMany(Describe);

        // Links are not followed.
        IEnumerable<string> Describe(FileSystemInfo entry)
        {
            ct.ThrowIfCancellationRequested();
            var path = Path.GetRelativePath(context, entry.FullName).Replace(Path.DirectorySeparatorChar, '/');
            try
            {
                if (entry is DirectoryInfo { LinkTarget: null } child)
                    return ignored.ExcludesWholeFolder(path) ? [] : [.. List(child)];
                return ignored.Excludes(path) ? [] : [path, entry.LinkTarget ?? HashFile(entry.FullName)];
            }
            catch (UnauthorizedAccessException)
            {
                // Such as the data of a container. A build that needs it fails by itself.
                return [path];
            }
        }
    }

    private string HashFile(string path)
    {
        if (_fileHashes.TryGetValue(path, out var known))
            return known;

        // A pipe or a socket has no length, and opening it would block.
        var file = new FileInfo(path);
        using var content = file is { LinkTarget: null, Length: 0 } ? Stream.Null : file.OpenRead();
        return _fileHashes[path] = $"{(int)file.UnixFileMode} {Convert.ToHexStringLower(SHA256.HashData(content))}";
    }

    private bool IsInside(string path) => _boundary?.Contains(path) ?? true;

    private bool IsOwnFile(string path) => IsInside(path) && File.Exists(SymbolicLinkResolver.Resolve(path));

    private string Hash(IEnumerable<string> parts) =>
        StableHash.ComputeSha256Hex(string.Join('\0', parts).Replace(root ?? folder, "", StringComparison.Ordinal));
}
