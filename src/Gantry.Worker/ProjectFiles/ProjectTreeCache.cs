using System.Text;
using Gantry.Host.Files;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.ProjectFiles;

/// <summary>
/// The project files that this node's tasks mount. Each tree has a folder, which appears when it is complete and never
/// changes. Only the chunks that no other folder has are downloaded.
/// </summary>
/// <param name="folder">Only this worker uses it. The engine must find it under the same path.</param>
/// <param name="connect">Opens the stream over which the node also gets images.</param>
internal sealed class ProjectTreeCache(string folder, Func<CancellationToken, Task<Stream>> connect, TimeProvider time)
{
    private const string TreeFile = "tree.json";
    private const string ContentName = "content";
    private const string DraftName = "draft";
    private const string TrashName = "trash";
    private const string FolderPattern = "sha256-*";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly ConcurrencyGate _downloads = new(1);

    /// <summary>Downloads a tree, unless the node has it.</summary>
    /// <returns>The path of its file or folder.</returns>
    /// <exception cref="IOException">The manager does not have the files, or they cannot be written.</exception>
    public async Task<string> EnsureAsync(string stack, Mount mount, CancellationToken ct)
    {
        var target = GetFolder(mount.Tree!);
        using var turn = Directory.Exists(target) ? null : await _downloads.AcquireAsync(ct);
        if (!Directory.Exists(target))
        {
            await using var manager = await connect(ct);
            if (await RequestAsync(manager, stack, mount.Tree!, ct) is { } problem)
                throw new IOException($"Cannot get the files of {mount.ProjectPath}. {problem}");
            Directory.Move(await DownloadAsync(manager, ct), target);
        }

        return Path.Combine(target, ContentName);
    }

    /// <summary>Asks the manager for the entries of a tree. Which of them are tracked changes without the digest.</summary>
    /// <returns>Null if it does not have the tree.</returns>
    public async Task<ProjectTree?> FetchListAsync(string stack, string digest, CancellationToken ct)
    {
        await using var manager = await connect(ct);
        if (await RequestAsync(manager, stack, digest, ct) is not null)
            return null;
        var tree = ProjectTree.FromBytes(await manager.ReadFrameAsync(ct));
        await manager.WriteFrameAsync([], ct);
        return tree;
    }

    /// <summary>Removes all trees but these.</summary>
    public void RemoveExcept(IEnumerable<string> digests)
    {
        foreach (var unused in ListFolders().Except(digests.Select(GetFolder)))
        {
            // A folder under the name of a tree is always complete, also after a crash.
            var trash = Directory.CreateDirectory(Path.Combine(folder, TrashName));
            Directory.Move(unused, Path.Combine(trash.FullName, Path.GetRandomFileName()));
            trash.Delete(recursive: true);
        }
    }

    /// <returns>Why the manager does not send the tree; null if it does.</returns>
    private static async Task<string?> RequestAsync(Stream manager, string stack, string digest, CancellationToken ct)
    {
        await manager.WriteMessageAsync(new ImageTransferRequest(digest) { FilesOfStack = stack }, ct);
        return (await manager.ReadMessageAsync<ImageOffer>(ct)).Problem;
    }

    private static ProjectTree ReadTree(string folder) =>
        ProjectTree.FromBytes(File.ReadAllBytes(Path.Combine(folder, TreeFile)));

    private static Dictionary<string, ChunkLocation> ListChunks(IEnumerable<string> folders) =>
        (
            from folder in folders
            from file in ReadTree(folder).Files
            from chunk in file.Chunks.Index()
            select (chunk.Item, new ChunkLocation(Path.Combine(folder, ContentName, file.Path), chunk.Index))
        )
            .DistinctBy(chunk => chunk.Item)
            .ToDictionary();

    private static async Task<byte[]> ReadChunkAsync(ChunkLocation location, CancellationToken ct)
    {
        await using var file = new FileStream(
            location.File,
            FileMode.Open,
            FileAccess.Read,
            FileShare.ReadWrite,
            bufferSize: 0
        );
        file.Position = (long)location.Index * ProjectFile.ChunkBytes;
        var content = new byte[Math.Clamp(file.Length - file.Position, 0, ProjectFile.ChunkBytes)];
        await file.ReadExactlyAsync(content, ct);
        return content;
    }

    private string GetFolder(string digest) => Path.Combine(folder, digest.Replace(':', '-'));

    private string[] ListFolders() => Directory.Exists(folder) ? Directory.GetDirectories(folder, FolderPattern) : [];

    /// <returns>The complete folder, under a temporary name.</returns>
    private async Task<string> DownloadAsync(Stream manager, CancellationToken ct)
    {
        var json = await manager.ReadFrameAsync(ct);
        var tree = ProjectTree.FromBytes(json);
        var local = ListChunks(ListFolders());
        foreach (var chunk in tree.GetChunks().Where(local.ContainsKey))
        {
            if (
                !File.Exists(local[chunk].File)
                || ProjectFile.ComputeDigest(await ReadChunkAsync(local[chunk], ct)) != chunk
            )
                local.Remove(chunk);
        }

        await manager.WriteFrameAsync(
            Encoding.ASCII.GetBytes(string.Join('\n', tree.GetChunks().Except(local.Keys))),
            ct
        );

        var draft = Directory.CreateDirectory(folder, OwnerOnly).CreateSubdirectory(DraftName).FullName;
        await File.WriteAllBytesAsync(Path.Combine(draft, TreeFile), json, ct);

        // A chunk arrives once, where the tree first uses it.
        await WriteAsync(
            tree,
            draft,
            (chunk, location) =>
                local.TryAdd(chunk, location) ? manager.ReadFrameAsync(ct) : ReadChunkAsync(local[chunk], ct),
            ct
        );
        return draft;
    }

    /// <param name="read">Gets the digest of a chunk, and where it is about to be written.</param>
    private async Task WriteAsync(
        ProjectTree tree,
        string parent,
        Func<string, ChunkLocation, Task<byte[]>> read,
        CancellationToken ct
    )
    {
        using var root = FolderHandle.Open(parent);
        var writer = new FolderWriter(root);
        writer.Remove(ContentName);
        foreach (var file in tree.Files)
        {
            var entry = ToEntry(file);
            writer.Create(entry);
            foreach (var (index, chunk) in file.Chunks.Index())
            {
                var content = await read(chunk, new ChunkLocation(Path.Combine(parent, ContentName, file.Path), index));
                if (
                    ProjectFile.ComputeDigest(content) != chunk
                    || (index < file.Chunks.Count - 1 && content.Length != ProjectFile.ChunkBytes)
                )
                    throw new IOException($"The project file '{file.Path}' is damaged.");
                using var target = writer.OpenFile(entry.Path);
                await RandomAccess.WriteAsync(target, content, (long)index * ProjectFile.ChunkBytes, ct);
            }
        }

        foreach (var file in tree.Files.Reverse())
            writer.SetMetadata(ToEntry(file));
        await BlockingStream.RunAsync(Stream.Null, _ => root.FlushFileSystem(), ct);
    }

    // With a fixed time, a web server would give a changed file of the same size its old ETag.
    private FileEntry ToEntry(ProjectFile file) =>
        FileEntry.FromProjectFile(file, Path.Combine(ContentName, file.Path)) with
        {
            ModifiedAt = new FileTime(time.GetUtcNow().ToUnixTimeSeconds(), 0),
        };

    private sealed record ChunkLocation(string File, int Index);
}
