using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Model.ProjectFiles;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.ProjectFiles;

/// <summary>
/// Reads and changes a volume by the paths of its project tree, without following a link. Its methods block, and throw
/// <see cref="IOException"/>.
/// </summary>
internal sealed class VolumeFiles(ProjectVolume volume, bool isSingleFile) : IDisposable
{
    /// <summary>New files are prepared inside the volume, where they get its SELinux label.</summary>
    private const string DraftName = ".gantry-draft";

    /// <summary>As many as git reads to tell text from other content.</summary>
    private const int TextProbeBytes = 8_000;

    private readonly FolderHandle _root = volume.OpenRoot();

    private FolderWriter Writer => new(_root);

    /// <param name="maxChunks">How much of a file's content to read.</param>
    /// <returns>Null if there is no such entry. A device, pipe or socket is a link without a target, which no tree has.</returns>
    public ProjectFile? Find(string path, int maxChunks = 1)
    {
        using var folder = OpenParent(path, out var name);
        if (folder?.FindStatus(name) is not { } status)
            return null;
        var file = new ProjectFile(path)
        {
            Mode = status.Mode,
            User = status.User,
            Group = status.Group,
        };
        if (status.Type == FileEntryType.Directory)
            return file with { IsFolder = true };
        using var content = status.Type == FileEntryType.File ? folder.OpenFile(name, isWritable: false) : null;
        return content is null
            ? file with
            {
                LinkTarget = FileEntry.FromRawName(folder.ReadLink(name) ?? ""),
            }
            : file with
            {
                Chunks = ContentChecksum.HashChunks(content, maxChunks),
            };
    }

    /// <summary>Returns the paths of the entries of a folder.</summary>
    public List<string> List(string path)
    {
        using var parent = OpenParent(path, out var name);
        using var folder = parent?.OpenFolder(name);
        return folder?.List().ConvertAll(entry => Path.Join(path, FileEntry.FromRawName(entry))) ?? [];
    }

    public bool IsText(string path)
    {
        using var folder = OpenParent(path, out var name);
        using var file = folder?.FindStatus(name) is { Type: FileEntryType.File }
            ? folder.OpenFile(name, isWritable: false)
            : null;
        var start = new byte[TextProbeBytes];
        return file is not null && !start.AsSpan(0, RandomAccess.Read(file, start, 0)).Contains((byte)0);
    }

    /// <summary>Writes all new entries under temporary names, so that a full disk leaves the volume as it was.</summary>
    /// <param name="source">The downloaded file or folder.</param>
    public void Prepare(IReadOnlyList<MergeStep> steps, string source)
    {
        if (steps.Count == 0)
            return;
        Writer.Create(new FileEntry(DraftName, FileEntryType.Directory));
        foreach (var (index, step) in steps.Index().Where(step => step.Item.Action == MergeAction.Write))
        {
            var entry = FileEntry.FromProjectFile(step.File, $"{DraftName}/{index}");
            Writer.Create(entry);
            if (entry.Type == FileEntryType.File)
                Copy(step.File, source, entry.Path);
            Writer.SetAccess(entry);
        }

        _root.FlushFileSystem();
    }

    /// <summary>Takes the steps that <see cref="Prepare"/> has got.</summary>
    /// <param name="kept">Takes what is set aside, under the same paths; null if nothing is.</param>
    /// <param name="undone">Has what is brought back; null if nothing is.</param>
    public void Apply(IReadOnlyList<MergeStep> steps, VolumeFiles? kept, VolumeFiles? undone = null)
    {
        foreach (var (index, (action, file)) in steps.Index())
        {
            var entry = FileEntry.FromProjectFile(file, Locate(file.Path));
            if (action == MergeAction.Write)
                Writer.Move($"{DraftName}/{index}", Writer, entry.Path);
            else if (action == MergeAction.SetAccess)
                Writer.SetAccess(entry);
            else if (action == MergeAction.Remove)
                Writer.Remove(entry.Path);
            else if (action == MergeAction.BringBack)
                undone!.Writer.Move(entry.Path, Writer, entry.Path);
            else
                SetAside(entry.Path, kept!.Writer);
            Failpoint.Hit("files.step");
        }

        _root.FlushFileSystem();
    }

    public void RemoveDraft() => Writer.Remove(DraftName);

    public void Dispose() => _root.Dispose();

    private void Copy(ProjectFile file, string source, string path)
    {
        using var from = File.OpenRead(Path.Combine(source, file.Path));
        using var to = new FileStream(Writer.OpenFile(path), FileAccess.ReadWrite, bufferSize: 0);
        from.CopyTo(to);
        if (!ContentChecksum.HashChunks(to.SafeFileHandle, int.MaxValue).SequenceEqual(file.Chunks))
            throw new IOException($"The project file '{file.Path}' is damaged.");
    }

    private void SetAside(string path, FolderWriter kept)
    {
        foreach (var folder in ProjectFile.GetSelfAndFolders(path).Skip(1).Reverse())
            kept.Create(new FileEntry(folder, FileEntryType.Directory));
        Writer.Move(path, kept, path);
    }

    private string Locate(string path) => isSingleFile ? ProjectVolume.FileName + path : path;

    private FolderHandle? OpenParent(string path, out string name)
    {
        (var folder, name) = Writer.OpenParent(FileEntry.ToRawName(Locate(path)));
        return folder;
    }
}
