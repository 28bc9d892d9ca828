using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.ProjectFiles;

/// <summary>
/// Compares, for each path, what was delivered, what the project has and what the volume has (decision 0074). It changes
/// nothing, and reads only the paths that the project has changed. After some of its steps, a new merge finds the others.
/// </summary>
internal sealed class TreeMerge
{
    private const int ExecuteBits = 0b001_001_001;
    private readonly Dictionary<string, ProjectFile> _previous;
    private readonly Dictionary<string, ProjectFile> _next;
    private readonly VolumeFiles _volume;
    private readonly FileDelivery _delivery;
    private readonly MergeMode _mode;

    /// <summary>The entries that earlier steps take out of the volume, with everything in them.</summary>
    private readonly HashSet<string> _gone = [];

    /// <summary>The folders that entries are written to, as they will be. Null if something else is in the way.</summary>
    private readonly Dictionary<string, ProjectFile?> _folders = [];
    private readonly List<string> _replacedData = [];
    private readonly List<string> _broughtBack = [];

    /// <param name="previous">Null if it is unknown what was delivered.</param>
    /// <param name="undone">What the deploy has set aside that this merge rolls back; null if nothing.</param>
    public TreeMerge(
        ProjectTree? previous,
        ProjectTree next,
        VolumeFiles volume,
        FileDelivery delivery,
        MergeMode mode,
        SetAsideFiles? undone = null
    )
    {
        var delivered = previous?.Files[0].IsFolder == next.Files[0].IsFolder ? previous.Files : [];
        (_previous, _next) = (delivered.ToDictionary(file => file.Path), next.Files.ToDictionary(file => file.Path));
        (_volume, _mode) = (volume, mode);
        // Answers hold only for the deploy that gave them.
        _delivery = mode == MergeMode.Deploy ? delivery : new(delivery.Number);

        foreach (var path in _delivery.ReplacedData ?? [])
            ReplaceData(path);
        undone?.ReadPaths().ForEach(path => BringBack(path, undone));
        foreach (
            var old in delivered
                .Reverse()
                .Where(old => old.IsTracked && _next.GetValueOrDefault(old.Path)?.IsFolder != old.IsFolder)
        )
            Remove(old);
        foreach (
            var file in next.Files.Where(file => !_broughtBack.Exists(path => ProjectFile.Contains(path, file.Path)))
        )
            Update(file);
    }

    public List<MergeStep> Steps { get; } = [];

    public List<MergeConflict> Conflicts { get; } = [];

    /// <inheritdoc cref="FileComparison.Replaced"/>
    public List<string> Replaced { get; } = [];

    /// <summary>The paths that were set aside, and stay so because a container has written in their place.</summary>
    public List<string> NotBroughtBack { get; } = [];

    /// <summary>Whether a mount of this part of the volume would see a change.</summary>
    public bool Changes(string? subpath) => Steps.Exists(step => ProjectFile.IsVisible(subpath, step.File.Path));

    /// <summary>Whether it is as the engine creates a new volume, or a mount point.</summary>
    private static bool IsPlaceholder(ProjectFile found) =>
        found
            is { User: 0, Group: 0, LinkTarget: null, Chunks: [] }
                and ({ IsFolder: false } or { Mode: ProjectFile.DefaultFolderMode });

    /// <summary>Keeps an owner or a mode that a container has set.</summary>
    private static ProjectFile MergeAccess(ProjectFile old, ProjectFile file, ProjectFile found)
    {
        var changedBits = found.Mode == old.Mode ? ~0 : (old.Mode ^ file.Mode) & ExecuteBits;
        return file.WithOwner(found.HasSameOwner(old) ? file : found) with
        {
            Mode = (found.Mode & ~changedBits) | (file.Mode & changedBits),
        };
    }

    private void ReplaceData(string path)
    {
        var differs = _next
            .Keys.Union(_previous.Keys)
            .Where(other => ProjectFile.Contains(path, other))
            .Any(other =>
                _next.TryGetValue(other, out var file) ? !file.HasSameContent(Find(other)) : Find(other) is not null
            );
        if (!differs)
            return;
        _replacedData.Add(path);
        Replace(path);
    }

    private void BringBack(string path, SetAsideFiles undone)
    {
        // Before a crash, this merge had got that far.
        if (undone.Files.Find(path) is null)
        {
            _broughtBack.Add(path);
            return;
        }

        var isJournalOfOther = NotBroughtBack.SelectMany(DatabaseJournals.List).Contains(path);
        var journals = FindJournals(path);
        if (isJournalOfOther || journals.Exists(HasChanges) || !HasOnlyDelivered(path) || !TryMakeParent(path))
        {
            NotBroughtBack.Add(path);
            return;
        }

        foreach (var entry in journals.Append(path))
            TakeOut(entry, MergeAction.Remove);
        Steps.Add(new(MergeAction.BringBack, new ProjectFile(path)));
        _broughtBack.Add(path);
    }

    // SQLite creates an empty log and its index when it only opens a database.
    private bool HasChanges(string journal) =>
        !journal.EndsWith("-shm", StringComparison.Ordinal) && Find(journal) is not { IsFolder: false, Chunks: [] };

    private bool HasOnlyDelivered(string path)
    {
        if (Find(path) is not { } found)
            return true;
        if (!found.HasSameContent(_previous.GetValueOrDefault(path)))
            return false;
        return !found.IsFolder || _volume.List(path).TrueForAll(HasOnlyDelivered);
    }

    private bool TryMakeParent(string path)
    {
        var parent = ProjectFile.GetParent(path);
        if (parent.Length == 0 || Find(parent) is { IsFolder: true })
            return true;
        return _next.GetValueOrDefault(parent) is { IsFolder: true } && HasFolder(path);
    }

    private void Remove(ProjectFile old)
    {
        if (_broughtBack.Exists(path => ProjectFile.IsVisible(path, old.Path)) || Find(old.Path) is not { } found)
            return;
        if (old.IsFolder)
        {
            if (found.IsFolder && _volume.List(old.Path).TrueForAll(_gone.Contains))
                TakeOut(old.Path, MergeAction.Remove);
        }
        else if (IsUntouched(old, found))
            TakeOut(old.Path, _delivery.KeepsOriginals ? MergeAction.SetAside : MergeAction.Remove);
        else if (_mode == MergeMode.Deploy && !_next.ContainsKey(old.Path))
            TryResolve(old.Path);
    }

    private void Update(ProjectFile file)
    {
        var isNewContent =
            _mode == MergeMode.Fill || _replacedData.Exists(path => ProjectFile.Contains(path, file.Path));
        var old = isNewContent ? null : _previous.GetValueOrDefault(file.Path);
        var follows = isNewContent || (_mode == MergeMode.Rollback ? old ?? file : file).IsTracked;
        if (!follows && _mode != MergeMode.Deploy)
            return;

        if (IsUpToDate(old, file))
            UpdateAccess(old, file);
        else if (follows)
            Write(old, file);
        else
            AddUntracked(file);
    }

    // An answer that names a file also undoes a change that only a container has made.
    private bool IsUpToDate(ProjectFile? old, ProjectFile file) =>
        (file.HasSameContent(old) && !(file.IsTracked && _delivery.ReplacedConfig?.Contains(file.Path) == true))
        || file.HasSameContent(Find(file.Path));

    private void UpdateAccess(ProjectFile? old, ProjectFile file)
    {
        if (
            old?.HasSameAccess(file) == true
            || Find(file.Path) is not { LinkTarget: null } found
            || found.IsFolder != file.IsFolder
        )
            return;
        var merged = GetAccess(file);
        if (!merged.HasSameAccess(found))
            Steps.Add(new(MergeAction.SetAccess, merged));
    }

    private void AddUntracked(ProjectFile file)
    {
        if (file.IsFolder && Find(file.Path) is null)
            EnsureFolder(file.Path);
        else
            Conflicts.Add(new(file.Path, MergeConflictKind.Untracked));
    }

    private void Write(ProjectFile? old, ProjectFile file)
    {
        if (file.IsFolder)
            EnsureFolder(file.Path);
        else if (HasFolder(file.Path) && TryMakeRoom(old, file.Path))
            Steps.Add(new(MergeAction.Write, GetAccess(file)));
    }

    private bool HasFolder(string path) => path.Length == 0 || EnsureFolder(ProjectFile.GetParent(path)) is not null;

    private ProjectFile? EnsureFolder(string path)
    {
        if (_folders.TryGetValue(path, out var known))
            return known;
        if (Find(path) is { IsFolder: true })
            return _folders[path] = GetAccess(_next[path]);
        if (!HasFolder(path) || !TryMakeRoom(old: null, path))
            return _folders[path] = null;
        Steps.Add(new(MergeAction.Write, GetAccess(_next[path])));
        return _folders[path] = Steps[^1].File;
    }

    private bool TryMakeRoom(ProjectFile? old, string path)
    {
        if (Find(path) is not { } found)
            return _delivery.ReplacedConfig?.Contains(path) != true || TryResolve(path);
        if (old is null && IsPlaceholder(found) && _volume.List(path).Count == 0)
            TakeOut(path, MergeAction.Remove);
        else if (old is null || !IsUntouched(old, found))
            return TryResolve(path);
        else if (_delivery.KeepsOriginals)
            TakeOut(path, MergeAction.SetAside);
        return true;
    }

    private bool IsUntouched(ProjectFile old, ProjectFile found) =>
        !found.IsFolder && old.HasSameContent(found) && FindJournals(old.Path).Count == 0;

    private bool TryResolve(string path)
    {
        var isReplaced =
            _mode == MergeMode.Rollback
                ? _previous.ContainsKey(path) && _volume.IsText(path) && FindJournals(path).Count == 0
                : _mode == MergeMode.Fill
                    || (_delivery.ReplacedConfig ?? []).Any(folder => ProjectFile.Contains(folder, path));
        if (isReplaced)
            Replace(path);
        else
            Conflicts.Add(
                new(path, FindJournals(path).Count > 0 ? MergeConflictKind.HasJournal : MergeConflictKind.BothChanged)
            );
        return isReplaced;
    }

    private void Replace(string path)
    {
        Replaced.Add(path);
        // A folder is set aside whole. The journals go first, so that a crash cannot leave them for the new database.
        Steps.RemoveAll(step => ProjectFile.Contains(path, step.File.Path));
        FindJournals(path).ForEach(journal => TakeOut(journal, MergeAction.SetAside));
        if (Find(path) is not null)
            TakeOut(path, MergeAction.SetAside);
    }

    private void TakeOut(string path, MergeAction action)
    {
        Steps.Add(new(action, new ProjectFile(path)));
        _gone.Add(path);
    }

    /// <summary>Returns the entry with the owner and the mode that it is to have in the volume.</summary>
    private ProjectFile GetAccess(ProjectFile file)
    {
        if (_volume.Find(file.Path) is { LinkTarget: null } found && found.IsFolder == file.IsFolder)
        {
            if (_previous.TryGetValue(file.Path, out var old))
                return MergeAccess(old, file, found);
            if (!IsPlaceholder(found))
                return file.WithOwner(found) with { Mode = found.Mode };
        }

        // A program that has taken over its folder must be able to use a new file in it.
        var parent = ProjectFile.GetParent(file.Path);
        return file.HasSameOwner(_next[parent]) && _folders.GetValueOrDefault(parent) is { } folder
            ? file.WithOwner(folder)
            : file;
    }

    private List<string> FindJournals(string path) =>
        [.. DatabaseJournals.List(path).Where(journal => Find(journal) is not null)];

    private ProjectFile? Find(string path)
    {
        if (ProjectFile.GetSelfAndFolders(path).Append("").Any(_gone.Contains))
            return null;
        var chunks = Math.Max(
            _previous.GetValueOrDefault(path)?.Chunks.Count ?? 0,
            _next.GetValueOrDefault(path)?.Chunks.Count ?? 0
        );
        return _volume.Find(path, chunks + 1);
    }
}

/// <param name="File">Only its path counts if it is taken out.</param>
internal sealed record MergeStep(MergeAction Action, ProjectFile File);

internal enum MergeAction
{
    Write,
    SetAccess,
    Remove,
    SetAside,
    BringBack,
}
