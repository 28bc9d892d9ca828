using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>The next steps of image garbage collection. Pure.</summary>
/// <param name="Gone">Images in the worker's memory that are no longer on the engine.</param>
/// <param name="Used">Images that a container or a kept revision needs.</param>
/// <param name="ToRemove">The images to remove, least recently used first.</param>
/// <param name="ToUntag">Our tags that no revision needs, on images that stay under another name.</param>
internal sealed record ImageGarbageCollectionPlan(
    IReadOnlyList<string> Gone,
    IReadOnlyList<string> Used,
    IReadOnlyList<ImageSummary> ToRemove,
    IReadOnlyList<string> ToUntag
)
{
    private static readonly TimeSpan MinUnusedAge = TimeSpan.FromHours(24);

    // Shown in lists for an image that has lost its names.
    private static readonly string[] NoNames = ["<none>:<none>", "<none>@<none>"];

    /// <param name="containers">All containers on the engine, including stopped and foreign ones.</param>
    /// <param name="keep">References and identities that services still refer to.</param>
    /// <param name="isDiskFull">If true, unused images are removed at once.</param>
    public static ImageGarbageCollectionPlan Create(
        IReadOnlyList<PulledImage> pulled,
        IReadOnlyList<ImageSummary> images,
        IReadOnlyList<ContainerSummary> containers,
        IReadOnlyList<string> keep,
        bool isDiskFull,
        DateTimeOffset now
    )
    {
        var present = images.GroupBy(i => i.Id).ToDictionary(g => g.Key, g => g.First());
        var inContainers = containers.Select(c => c.ImageId).OfType<string>().ToHashSet();
        var retained = Normalize(keep);
        var ours = pulled.Where(p => present.ContainsKey(p.Id)).ToList();
        var used = ours.Where(p => inContainers.Contains(p.Id) || IsRetained(present[p.Id], retained)).ToList();
        var unused = ours.Except(used)
            .Where(p => isDiskFull || now - p.LastUsed >= MinUnusedAge || IsBuiltByCluster(present[p.Id]))
            .OrderBy(p => p.LastUsed)
            .ThenBy(p => p.Id, StringComparer.Ordinal)
            .ToLookup(p => GetNames(present[p.Id]).All(p.References.Contains));
        var keptTags = unused[false].SelectMany(p => present[p.Id].RepoTags.Intersect(p.References));
        return new ImageGarbageCollectionPlan(
            [.. pulled.Where(p => !present.ContainsKey(p.Id)).Select(p => p.Id)],
            [.. used.Select(p => p.Id)],
            [.. unused[true].Select(p => present[p.Id])],
            [.. keptTags.Where(KeptImageName.Is), .. used.SelectMany(p => ListSurplusTags(present[p.Id], retained))]
        );
    }

    /// <summary>Returns the images that services refer to, as <see cref="IsRetained"/> compares them.</summary>
    public static HashSet<string> Normalize(IEnumerable<string> images) =>
        [
            .. images.Select(image =>
                ImageReferenceParser.GetIdOrDigest(image) ?? ImageReferenceParser.ToFamiliarName(image)
            ),
        ];

    public static bool IsRetained(ImageSummary image, IReadOnlySet<string> retained) =>
        retained.Contains(image.Id)
        || retained.Overlaps(Normalize(GetNames(image).Select(name => KeptImageName.FindId(name) ?? name)));

    /// <summary>
    /// Returns the references to remove in order to delete the image: all of its names, or its ID if it has none.
    /// </summary>
    public static IReadOnlyList<string> GetNamesToRemove(ImageSummary image)
    {
        var (tags, digests) = (WithoutPlaceholders(image.RepoTags), WithoutPlaceholders(image.RepoDigests));

        // Removing the last tag of a repository also removes its digest.
        if (tags.Count > 0)
            return
            [
                .. tags,
                .. digests.Where(d =>
                    !tags.Any(t => ImageReferenceParser.GetRepository(t) == ImageReferenceParser.GetRepository(d))
                ),
            ];
        return digests.Count > 1 ? digests : [image.Id];
    }

    /// <summary>Returns the names without the placeholders that lists show for missing names.</summary>
    public static IReadOnlyList<string> WithoutPlaceholders(IEnumerable<string> names) => [.. names.Except(NoNames)];

    // Each preview would otherwise leave its tags on the images that it shares with another stack.
    private static IEnumerable<string> ListSurplusTags(ImageSummary image, HashSet<string> retained)
    {
        var tags = image.RepoTags.Where(KeptImageName.Is).ToLookup(retained.Contains);
        var ids = tags[true].Select(KeptImageName.FindId).ToList();

        // An engine finds an image by the ID of another store only through a tag.
        return ids is []
            ? []
            : tags[false]
                .Where(tag => KeptImageName.FindId(tag) is { } id && (ids.Contains(id) || !retained.Contains(id)));
    }

    // No later deploy asks for it again.
    private static bool IsBuiltByCluster(ImageSummary image) => image.Labels.ContainsKey(ClusterBuild.ImageLabel);

    private static IEnumerable<string> GetNames(ImageSummary image) =>
        WithoutPlaceholders(image.RepoTags.Concat(image.RepoDigests));
}
