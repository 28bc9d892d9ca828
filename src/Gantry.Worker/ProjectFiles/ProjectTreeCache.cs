using System.Text;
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
    private const string DraftName = "draft";
    private const string TrashName = "trash";
    private const string FolderPattern = "sha256-*";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly ConcurrencyGate _downloads = new(1);
    private Task _emptying = Task.CompletedTask;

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

        return Path.Combine(target, ProjectTreeDraft.ContentName);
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

    /// <summary>Removes all trees but these. Their files are deleted afterwards, so its time does not grow with them.</summary>
    public void RemoveExcept(IEnumerable<string> digests)
    {
        var unused = ListFolders().Except(digests.Select(GetFolder)).ToList();
        if (unused is [])
            return;

        // A folder under the name of a tree is always complete, also after a crash.
        unused.ForEach(tree => Directory.Move(tree, Path.Combine(folder, $"{TrashName}-{Path.GetRandomFileName()}")));
        _emptying = _emptying.ContinueWith(
            _ => EmptyTrash(),
            CancellationToken.None,
            TaskContinuationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <returns>Why the manager does not send the tree; null if it does.</returns>
    private static async Task<string?> RequestAsync(Stream manager, string stack, string digest, CancellationToken ct)
    {
        await manager.WriteMessageAsync(new ImageTransferRequest(digest) { FilesOfStack = stack }, ct);
        return (await manager.ReadMessageAsync<ImageOffer>(ct)).Problem;
    }

    private string GetFolder(string digest) => Path.Combine(folder, digest.Replace(':', '-'));

    private string[] ListFolders() => Directory.Exists(folder) ? Directory.GetDirectories(folder, FolderPattern) : [];

    /// <returns>The complete folder, under a temporary name.</returns>
    private async Task<string> DownloadAsync(Stream manager, CancellationToken ct)
    {
        var json = await manager.ReadFrameAsync(ct);
        var path = Directory.CreateDirectory(folder, OwnerOnly).CreateSubdirectory(DraftName).FullName;
        using var draft = new ProjectTreeDraft(path, json, time.GetUtcNow());
        var missing = await BlockingStream.RunAsync(Stream.Null, _ => draft.Begin(ListFolders()), ct);
        await manager.WriteFrameAsync(Encoding.ASCII.GetBytes(string.Join('\n', missing)), ct);
        foreach (var chunk in missing)
            draft.Add(chunk, await manager.ReadFrameAsync(ct));

        await BlockingStream.RunAsync(Stream.Null, _ => draft.Complete(), ct);
        return path;
    }

    private void EmptyTrash()
    {
        try
        {
            foreach (var tree in Directory.GetDirectories(folder, $"{TrashName}*"))
                Directory.Delete(tree, recursive: true);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // The next removal tries again.
        }
    }
}
