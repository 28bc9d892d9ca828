using System.Buffers;
using System.Collections.Concurrent;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Projects;

/// <summary>Reads the files and folders of this machine that a stack mounts by a relative path.</summary>
/// <param name="folder">The project folder.</param>
/// <param name="boundary">No source and no link may lead out of it. Null allows that.</param>
/// <param name="maxBytes">The limit for each source.</param>
public sealed class ProjectSourceScanner(string folder, ProjectBoundary? boundary, long maxBytes)
{
    public const long DefaultMaxBytes = 256 << 20;

    private const int ModeOnWindows = 0b111_101_101;

    private readonly ConcurrentDictionary<string, (string File, long Offset, int Bytes)> _chunks = [];

    /// <summary>The joined digests of each file that SOPS has encrypted.</summary>
    private readonly ConcurrentDictionary<string, bool> _encrypted = [];
    private int _fileCount;

    public List<ProjectSource> Scan(StackSpec stack, CancellationToken ct) =>
        [
            .. stack
                .Services.SelectMany(service => service.Container.Mounts)
                .Select(mount => mount.ProjectPath)
                .OfType<string>()
                .Distinct()
                .Select(path => Scan(path, omits: _ => false, ct)),
        ];

    /// <summary>Scans a source that has a problem again, without some of its entries.</summary>
    /// <param name="omits">Gets the path of an entry in the source.</param>
    /// <returns>Null if the rest has a problem too.</returns>
    public PartialProjectTree? ScanPart(string path, Func<string, bool> omits, CancellationToken ct)
    {
        List<string> omitted = [];
        return Scan(path, Omit, ct).Tree is { } tree ? new(tree, omitted) : null;

        bool Omit(string entry)
        {
            if (!omits(entry))
                return false;
            omitted.Add(entry);
            return true;
        }
    }

    /// <summary>Returns a chunk of the scanned files. The server cannot ask for anything else.</summary>
    /// <exception cref="ProjectException">Its file has changed since the scan.</exception>
    public byte[] ReadChunk(string digest)
    {
        if (!_chunks.TryGetValue(digest, out var chunk))
            throw new ProjectException(
                ProjectFailure.Unreadable,
                $"The server asks for {digest}, which is not part of the project."
            );
        try
        {
            using var file = File.OpenHandle(chunk.File, share: FileShare.ReadWrite);
            var content = new byte[chunk.Bytes];
            RandomAccess.Read(file, content, chunk.Offset);
            return ProjectFile.ComputeDigest(content) == digest
                ? content
                : throw new IOException("It has changed meanwhile.");
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new ProjectException(
                ProjectFailure.Unreadable,
                $"Cannot send {chunk.File}: {ex.Message}",
                "Stop the program that writes it, and try again.",
                ex
            );
        }
    }

    /// <summary>Whether SOPS has encrypted a file that was scanned.</summary>
    public bool IsEncrypted(ProjectFile file) =>
        !_encrypted.IsEmpty && _encrypted.ContainsKey(string.Concat(file.Chunks));

    private static (ProjectFile File, FileEntryType? Type, long Bytes) Describe(FileSystemInfo entry, string path)
    {
        if (OperatingSystem.IsLinux())
            return Describe(entry, path, UnixFileSystem.GetLinkStatus(entry.FullName));

        var target = entry.Attributes.HasFlag(FileAttributes.ReparsePoint)
            ? entry.LinkTarget?.Replace(Path.DirectorySeparatorChar, '/')
            : null;
        var file = new ProjectFile(path)
        {
            LinkTarget = target,
            IsFolder = target is null && entry is DirectoryInfo,
            Mode = OperatingSystem.IsWindows() ? ModeOnWindows : (int)entry.UnixFileMode,
        };
        var type = OperatingSystem.IsWindows() ? FileEntryType.File : UnixFileSystem.FindType(entry.FullName);
        return (file, type, target is null && entry is FileInfo regular ? regular.Length : 0);
    }

    private static (ProjectFile, FileEntryType?, long) Describe(FileSystemInfo entry, string path, FileStatus status) =>
        (
            new ProjectFile(path)
            {
                LinkTarget = status.Type == FileEntryType.SymbolicLink ? entry.LinkTarget : null,
                IsFolder = status.Type == FileEntryType.Directory,
                Mode = status.Mode,
                User = status.User,
                Group = status.Group,
            },
            status.Type,
            status.Bytes
        );

    // A missing source is no problem, but one in a folder that cannot be read must not look missing.
    private static FileSystemInfo? Find(string path)
    {
        try
        {
            return File.GetAttributes(path).HasFlag(FileAttributes.Directory)
                ? new DirectoryInfo(path)
                : new FileInfo(path);
        }
        catch (IOException ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private ProjectSource Scan(string path, Func<string, bool> omits, CancellationToken ct)
    {
        try
        {
            var real = SymbolicLinkResolver.Resolve(Path.GetFullPath(path, folder));
            ThrowIfOutside(real, "It");
            if (Find(real) is not { } top)
                return new ProjectSource(path);

            var entries = ListWithinLimits(top, omits);
            var files = new ProjectFile[entries.Count];
            Parallel.For(0, entries.Count, new ParallelOptions { CancellationToken = ct }, i =>
                files[i] = entries[i].File with
                {
                    Chunks = HashChunks(Path.Combine(real, entries[i].File.Path), entries[i].Bytes),
                }
            );
            _fileCount += files.Length;
            return new ProjectSource(path, new ProjectTree(files))
            {
                HasWriteAheadLog = SqliteFile.HasWriteAheadLog(real),
            };
        }
        catch (Exception ex)
            when (((ex as AggregateException)?.InnerException ?? ex)
                    is var cause
                        and (IOException or UnauthorizedAccessException)
            )
        {
            return new ProjectSource(path, Problem: cause.Message);
        }
    }

    private List<(ProjectFile File, long Bytes)> ListWithinLimits(FileSystemInfo top, Func<string, bool> omits)
    {
        var (entries, bytes) = (new List<(ProjectFile, long)>(), 0L);
        foreach (var entry in List(top, "", omits))
        {
            entries.Add(entry);
            bytes += entry.Bytes;
            if (bytes > maxBytes)
                throw new IOException(
                    $"It is larger than {ByteSizeFormatter.Format(maxBytes)}. Raise --max-mount-size, or put the files into an image."
                );
            if (_fileCount + entries.Count > ProjectTree.MaxFiles)
                throw new IOException(
                    $"The stack mounts more than {ProjectTree.MaxFiles} files. Put them into an image."
                );
        }

        return entries;
    }

    private IEnumerable<(ProjectFile File, long Bytes)> List(
        FileSystemInfo entry,
        string path,
        Func<string, bool> omits
    )
    {
        if (path.Length > 0 && omits(path))
            return [];
        var (file, type, bytes) = Describe(entry, path);
        if (file.IsFolder)
            return ((DirectoryInfo)entry)
                .EnumerateFileSystemInfos()
                .Where(child => child.Name != ProjectBoundary.GitFolder)
                .OrderBy(child => child.Name, StringComparer.Ordinal)
                .SelectMany(child => List(child, $"{path}/{child.Name}".TrimStart('/'), omits))
                .Prepend((file, 0));
        if (file.LinkTarget is not null)
        {
            ThrowIfOutside(entry.FullName, $"The link {path}");
            return [(file, 0)];
        }

        if (type == FileEntryType.File)
            return [(file, bytes)];

        // A program has left the socket, and creates it again.
        return type == FileEntryType.Socket && path.Length > 0
            ? []
            : throw new IOException($"{entry.Name} is a device, a pipe or a socket, which cannot be sent.");
    }

    private void ThrowIfOutside(string path, string subject)
    {
        if (boundary?.Contains(path) == false)
            throw new IOException(
                $"{subject} leads out of the project. To allow that, pass --project-root FOLDER or --allow-outside."
            );
    }

    private List<string> HashChunks(string path, long bytes)
    {
        if (bytes == 0)
            return [];

        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        using var buffer = MemoryPool<byte>.Shared.Rent(ProjectFile.ChunkBytes);
        List<string> digests = [];
        for (long offset = 0; offset < bytes; offset += ProjectFile.ChunkBytes)
        {
            var content = buffer.Memory.Span[..(int)Math.Min(bytes - offset, ProjectFile.ChunkBytes)];
            file.ReadExactly(content);
            digests.Add(ProjectFile.ComputeDigest(content));
            _chunks[digests[^1]] = (path, offset, content.Length);
        }

        var isEncrypted =
            digests.Count == 1
                ? EncryptedMountCheck.HasMetadata(buffer.Memory.Span[..(int)bytes])
                : EncryptedMountCheck.HasMetadata(file.SafeFileHandle, bytes);
        if (isEncrypted)
            _encrypted[string.Concat(digests)] = true;
        return digests;
    }
}
