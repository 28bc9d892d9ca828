using Gantry.Compose.Interpolation;
using Gantry.Compose.LongForms;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Merging;

/// <summary>Loads the files of the bundle that <c>extends</c> refers to, each once.</summary>
internal sealed class ExtendsFileLoader(
    Bundle bundle,
    InterpolationStage interpolation,
    LongSyntaxStage longForms,
    YamlDocumentMerger merge,
    ComposeProblemCollector problems
)
{
    private readonly Dictionary<string, YamlNode.Mapping?> _read = new(StringComparer.Ordinal);

    /// <param name="path">The normalized path, relative to the project folder.</param>
    /// <returns>
    /// The document in the long syntax, with paths relative to the project folder; null, with a problem, if there is no
    /// such file.
    /// </returns>
    public YamlNode.Mapping? Load(string path, YamlValue reference)
    {
        if (_read.TryGetValue(path, out var known))
            return known;
        var file = bundle.FindCompose(path);
        if (RemoteComposePathDetector.Is(path))
            reference.ReportError(
                "remote_file",
                $"{reference.Path} refers to {ComposeProblemCollector.Quote(path)}, but Gantry does not download files.",
                "Download the file and use its local path."
            );
        else if (file is null)
            reference.ReportMissingFile(
                path,
                $"File {ComposeProblemCollector.Quote(path)} not found (referenced in {reference.Path}).",
                "Create the file, or correct its path in `file:`."
            );
        return _read[path] = file is null ? null : Read(file, PathNormalizer.GetFolder(path));
    }

    private YamlNode.Mapping? Read(BundleFile file, string folder)
    {
        YamlNode.Mapping? merged = null;
        foreach (var document in (YamlParser.Read(file.Path, file.Content, problems) ?? []).OfType<YamlNode.Mapping>())
        {
            var whole = RelativePathRewriter.FromProject(
                longForms.Apply((YamlNode.Mapping)interpolation.Expand(document)),
                folder
            );

            // Tags in a service that extends another one apply to that one, so they are kept until both are merged.
            merged = merged is null ? whole : merge.Merge(merge.NormalizeDocument(merged), whole);
        }

        return merged;
    }
}
