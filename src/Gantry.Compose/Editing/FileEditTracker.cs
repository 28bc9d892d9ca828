using Gantry.Compose.Reading;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Editing;

/// <summary>
/// Remembers what was edited in the cluster, to tell whether a deploy from the project's folder undoes it. Pure. It compares values,
/// so the folder may write them in another layout.
/// </summary>
public static class FileEditTracker
{
    /// <summary>Returns the edits of the stored files together with those that lead to the new ones; null if nothing differs.</summary>
    public static FileEdits? Add(Bundle stored, Bundle edited)
    {
        var isSame =
            stored.ComposeFiles.SequenceEqual(edited.ComposeFiles) && stored.Files.ToHashSet().SetEquals(edited.Files);
        if (isSame)
            return stored.Edits;
        var inFolder = ListSettings(stored)
            .Except(stored.Edits?.Added ?? [])
            .Union(stored.Edits?.Removed ?? [])
            .ToList();
        var now = ListSettings(edited);
        return Create(now.Except(inFolder), inFolder.Except(now));
    }

    /// <summary>Returns the edits that the files of a folder do not have; null if they have all.</summary>
    public static FileEdits? FindMissing(FileEdits edits, Bundle fromFolder)
    {
        var settings = ListSettings(fromFolder);
        return Create(edits.Added.Except(settings), edits.Removed.Intersect(settings));
    }

    /// <summary>Returns the edits whose path is accepted; null if there are none.</summary>
    public static FileEdits? Filter(FileEdits edits, Func<string, bool> accepts) =>
        Create(
            edits.Added.Where(setting => accepts(setting.Path)),
            edits.Removed.Where(setting => accepts(setting.Path))
        );

    private static FileEdits? Create(IEnumerable<FileSetting> added, IEnumerable<FileSetting> removed) =>
        new FileEdits([.. added], [.. removed]) is not { Added: [], Removed: [] } and var edits ? edits : null;

    private static List<FileSetting> ListSettings(Bundle bundle) =>
        [
            .. bundle
                .ComposeFiles.SelectMany(file => YamlParser.Read(file.Path, file.Content, new()) ?? [])
                .SelectMany(root => ListSettings("", root)),
            .. bundle.Files.Select(file => new FileSetting(file.Path, StableHash.ComputeSha256Hex(file.Content))),
        ];

    private static IEnumerable<FileSetting> ListSettings(string path, YamlNode node) =>
        node switch
        {
            YamlNode.Mapping map => map.Entries.SelectMany(entry =>
                ListSettings(path == "" ? entry.Key : $"{path}.{entry.Key}", entry.Value)
            ),
            YamlNode.Sequence list => list.Items.SelectMany(item => ListSettings(path, item)),
            _ => [new(path, StableHash.ComputeSha256Hex(((YamlNode.Scalar)node).Text))],
        };
}
