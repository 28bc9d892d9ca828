using Gantry.Host.Files;
using Gantry.Model.ProjectFiles;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.ProjectFiles;

/// <summary>
/// Writes the folder of one tree. A file that another tree has unchanged becomes a hard link to it, and the chunks of a
/// changed file are copied from where the node has them. All methods block, and throw <see cref="IOException"/>.
/// </summary>
internal sealed class ProjectTreeDraft : IDisposable
{
    public const string ContentName = "content";
    private const string TreeFile = "tree.json";

    private readonly FolderHandle _root;
    private readonly FolderTrail _trail;
    private readonly FolderWriter _writer;
    private readonly ProjectTree _tree;
    private readonly FileTime _now;
    private readonly List<ProjectFile> _created = [];
    private readonly Dictionary<string, List<(ProjectFile File, int Index)>> _missing = [];

    public ProjectTreeDraft(string folder, byte[] json, DateTimeOffset now)
    {
        File.WriteAllBytes(Path.Combine(folder, TreeFile), json);
        _tree = ProjectTree.FromBytes(json);
        _root = FolderHandle.Open(folder);
        _trail = new FolderTrail(_root);
        _writer = new FolderWriter(_root, _trail);

        // With a fixed time, a web server would give a changed file of the same size its old ETag.
        _now = new FileTime(now.ToUnixTimeSeconds(), Nanoseconds: 0);
    }

    /// <summary>Creates all entries, with the content that other trees have.</summary>
    /// <param name="others">Their folders. They may be removed meanwhile.</param>
    /// <returns>The chunks that are missing.</returns>
    public List<string> Begin(IEnumerable<string> others)
    {
        var known = others.SelectMany(ListFiles).ToList();
        var byPath = known.ToLookup(other => other.File.Path);
        _writer.Remove(ContentName);
        foreach (var file in _tree.Files.Where(file => !byPath[file.Path].Any(other => TryLink(file, other))))
            Create(file);

        foreach (var other in known)
            CopyChunks(other);
        return [.. _missing.Keys];
    }

    public void Add(string chunk, byte[] content)
    {
        if (!TryAdd(chunk, content))
            throw new IOException($"The project file '{_missing[chunk][0].File.Path}' is damaged.");
    }

    /// <summary>Sets owners and modes, and writes everything to the disk.</summary>
    public void Complete()
    {
        foreach (var file in Enumerable.Reverse(_created))
            _writer.SetMetadata(ToEntry(file));
        _root.FlushFileSystem();
    }

    public void Dispose()
    {
        _trail.Dispose();
        _root.Dispose();
    }

    private static IEnumerable<LocalFile> ListFiles(string folder)
    {
        try
        {
            var tree = ProjectTree.FromBytes(File.ReadAllBytes(Path.Combine(folder, TreeFile)));
            return tree.Files.Where(file => file.Chunks.Count > 0).Select(file => new LocalFile(folder, file));
        }
        catch (IOException ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
    }

    /// <returns>Empty if the file is gone.</returns>
    private static byte[] ReadChunk(string path, int index)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
            var offset = (long)index * ProjectFile.ChunkBytes;
            var content = new byte[Math.Clamp(RandomAccess.GetLength(file) - offset, 0, ProjectFile.ChunkBytes)];
            RandomAccess.Read(file, content, offset);
            return content;
        }
        catch (IOException ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
    }

    private bool TryLink(ProjectFile file, LocalFile other)
    {
        if (!file.HasSameContent(other.File) || !file.HasSameAccess(other.File))
            return false;

        // This class writes whole seconds, so any other time tells that someone has edited the file on the node.
        var source = FileEntry.ToRawName(other.FullPath);
        var isUntouched =
            _root.FindStatus(source) is { Type: FileEntryType.File, ModifiedAt.Nanoseconds: 0 } status
            && (status.Mode, status.User, status.Group) == (file.Mode, file.User, file.Group);
        return isUntouched
            && LibC.CreateLink(_root.Handle, LibC.ToBytes(source), _root.Handle, LibC.ToBytes(GetPath(file)), flags: 0)
                == 0;
    }

    private void Create(ProjectFile file)
    {
        _writer.Create(ToEntry(file));
        _created.Add(file);
        foreach (var (index, chunk) in file.Chunks.Index())
        {
            if (!_missing.TryGetValue(chunk, out var places))
                _missing[chunk] = places = [];
            places.Add((file, index));
        }
    }

    private void CopyChunks(LocalFile other)
    {
        foreach (var (index, chunk) in other.File.Chunks.Index())
        {
            if (_missing.ContainsKey(chunk))
                TryAdd(chunk, ReadChunk(other.FullPath, index));
        }
    }

    /// <returns>False if the content is not that of the chunk.</returns>
    private bool TryAdd(string chunk, byte[] content)
    {
        var places = _missing[chunk];
        var isTooShort =
            content.Length != ProjectFile.ChunkBytes
            && places.Exists(place => place.Index < place.File.Chunks.Count - 1);
        if (isTooShort || ProjectFile.ComputeDigest(content) != chunk)
            return false;

        foreach (var (file, index) in places)
        {
            using var target = _writer.OpenFile(GetPath(file));
            RandomAccess.Write(target, content, (long)index * ProjectFile.ChunkBytes);
        }

        return _missing.Remove(chunk);
    }

    private static string GetPath(ProjectFile file) => FileEntry.ToRawName(Path.Combine(ContentName, file.Path));

    private FileEntry ToEntry(ProjectFile file) =>
        FileEntry.FromProjectFile(file, Path.Combine(ContentName, file.Path)) with
        {
            ModifiedAt = _now,
        };

    private sealed record LocalFile(string Folder, ProjectFile File)
    {
        public string FullPath => Path.GetFullPath(Path.Combine(Folder, ContentName, File.Path));
    }
}
