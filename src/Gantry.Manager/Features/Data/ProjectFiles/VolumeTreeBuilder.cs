using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>
/// Builds the next tree of a volume: the sent files, and those of the previous tree that may be data. Entries that follow
/// the project are marked as tracked. Paths are relative to the volume's root. Pure.
/// </summary>
internal sealed class VolumeTreeBuilder
{
    private readonly VolumeMounts _mounts;
    private readonly SentFiles _sent;
    private readonly FileRules _rules;
    private readonly Dictionary<string, ProjectFile> _previous;
    private readonly Dictionary<string, ProjectFile> _next = [];
    private readonly HashSet<string> _removed = [];

    /// <summary>The folders that hold more than one set of data, and so are never replaced as a whole.</summary>
    private readonly HashSet<string> _mixed;

    /// <param name="previous">Null if the volume is new, or it is unknown what was delivered.</param>
    /// <param name="isNew">The volume has no files, so it also gets those that are data.</param>
    public VolumeTreeBuilder(VolumeMounts mounts, SentFiles sent, ProjectTree? previous, FileRules rules, bool isNew)
    {
        (_mounts, _sent, _rules) = (mounts, sent, rules);
        _previous = (previous?.Files ?? []).ToDictionary(file => file.Path);
        var files = sent.Files.ConvertAll(file => file with { IsTracked = IsConfig(file) });
        _mixed = FindMixedFolders(files);

        var replaced = mounts.ToEntries(rules.Replaced).ToList();
        ReplacedData =
        [
            .. files.Where(file => replaced.Contains(file.Path) && IsWholeData(file)).Select(file => file.Path),
        ];
        ReplacedConfig = [.. replaced.Except(ReplacedData)];

        foreach (var file in CheckoutAccess.Inherit(files, previous, replaced, path => !_mixed.Contains(path)))
            AddSent(file, isNew);
        foreach (var old in previous?.Files ?? [])
            AddPrevious(old);

        // In the order of a scan, so that equal files give an equal digest.
        Next =
            _next.Count == 0
                ? null
                : new([.. _next.Values.OrderBy(file => file.Path.Replace('/', '\0'), StringComparer.Ordinal)]);
        Previous = previous?.MarkTracked(path => _next.GetValueOrDefault(path)?.IsTracked ?? _removed.Contains(path));
    }

    /// <summary>Null if there is nothing to deliver.</summary>
    public ProjectTree? Next { get; }

    /// <summary>The previous tree, in which those entries are tracked that follow the project now.</summary>
    public ProjectTree? Previous { get; }

    /// <inheritdoc cref="FileDelivery.ReplacedConfig"/>
    public List<string> ReplacedConfig { get; }

    /// <inheritdoc cref="FileDelivery.ReplacedData"/>
    public List<string> ReplacedData { get; }

    /// <summary>The new or changed files that are not sent, because they were declared data.</summary>
    public List<string> Withheld { get; } = [];

    /// <summary>The files that the project lacks, and that stay because they may be data.</summary>
    public List<string> Spared { get; } = [];

    /// <inheritdoc cref="FileDelivery.KeepsOriginals"/>
    public bool KeepsOriginals =>
        (Previous?.Files ?? []).Any(old =>
            old is { IsTracked: true, IsFolder: false }
            && !_previous[old.Path].IsTracked
            && !old.HasSameContent(_next.GetValueOrDefault(old.Path))
        );

    /// <summary>Returns the largest folder around a file that holds only data; the file itself if it lies beside configuration.</summary>
    public string GetDataSet(string path) =>
        ProjectFile
            .GetSelfAndFolders(path)
            .Append("")
            .TakeWhile(folder => !_mixed.Contains(folder))
            .LastOrDefault(path);

    /// <summary>Whether the file only makes git create its folder.</summary>
    public static bool IsPlaceholder(ProjectFile file) =>
        file.Path.Length > 0
        && Path.GetFileName(file.Path) is ".gitkeep" or ".keep" or ".gitignore" or "README" or "README.md";

    private HashSet<string> FindMixedFolders(List<ProjectFile> files)
    {
        var config = files
            .Where(file => file is { IsTracked: true, IsFolder: false } && !IsPlaceholder(file))
            .Select(file => file.Path);
        var separate = _mounts.ToEntries(_rules.Paths.Concat(_mounts.Uses.Select(use => use.Mount.ProjectPath!)));
        return
        [
            .. config
                .Concat(separate)
                .Concat(_sent.Omitted.Keys)
                .SelectMany(path => ProjectFile.GetSelfAndFolders(path).Append("").Skip(1)),
        ];
    }

    private bool IsWholeData(ProjectFile file) =>
        file.IsFolder
            ? !_mixed.Contains(file.Path) && FindKind(file.Path) != FileAnswer.Config
            : !file.IsTracked && GetDataSet(file.Path) == file.Path;

    private bool IsConfig(ProjectFile file)
    {
        if (FindKind(file.Path) is { } kind)
            return kind == FileAnswer.Config;
        // A copy of the project without git says nothing about the files that it has not changed.
        var old = _sent.IsFromGit ? null : _previous.GetValueOrDefault(file.Path);
        return file.IsTracked || (file.HasSameContent(old) && old.IsTracked);
    }

    /// <summary>What no container can write is configuration, also if a mount around it puts it into a volume.</summary>
    private string? FindKind(string entry)
    {
        var path = ProjectPath.Join(_mounts.Root, entry);
        var wasData = _previous.TryGetValue(entry, out var old) && !old.IsTracked;
        return _rules.FindKind(path)
            ?? (_mounts.IsWritable && !wasData && !_rules.IsWritable(path) ? FileAnswer.Config : null);
    }

    private bool IsReplacedData(string path) => ReplacedData.Exists(folder => ProjectFile.Contains(folder, path));

    private void AddSent(ProjectFile file, bool isNew)
    {
        if (isNew || FindKind(file.Path) != FileAnswer.Data || IsReplacedData(file.Path))
            Add(file);
        else if (!file.IsFolder && !file.HasSameContent(_previous.GetValueOrDefault(file.Path)))
            Withheld.Add(file.Path);
    }

    private void AddPrevious(ProjectFile old)
    {
        if (_next.ContainsKey(old.Path) || IsReplacedData(old.Path))
            return;
        var kind = FindKind(old.Path);
        if (kind == FileAnswer.Data || SentFiles.IsCache(old))
            Add(old with { IsTracked = false });
        else if (!_sent.Covers(old.Path))
            Add(old);
        else if (kind == FileAnswer.Config || (old.IsTracked && _sent.WouldTrack(old)))
            _removed.Add(old.Path);
        else
            Spare(old);
    }

    private void Spare(ProjectFile old)
    {
        Add(old with { IsTracked = old.IsTracked && !_sent.IsFromGit });
        if (!old.IsFolder)
            Spared.Add(old.Path);
    }

    /// <summary>Adds an entry with its folders, unless the project has a file in place of one. The node reports that conflict.</summary>
    private void Add(ProjectFile file)
    {
        var parent = ProjectFile.GetParent(file.Path);
        if (file.Path.Length > 0 && !_next.ContainsKey(parent))
            Add(
                _previous.GetValueOrDefault(parent) is { IsFolder: true } folder
                    ? folder
                    : new(parent) { IsFolder = true, Mode = ProjectFile.DefaultFolderMode }
            );
        if (file.Path.Length == 0 || _next.GetValueOrDefault(parent) is { IsFolder: true })
            _next[file.Path] = file;
    }
}
