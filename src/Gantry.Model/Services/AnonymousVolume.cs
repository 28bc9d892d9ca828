using Gantry.Model.Ids;
using Gantry.Model.Volumes;

namespace Gantry.Model.Services;

/// <summary>
/// A volume without a name in the compose file: a <c>VOLUME</c> of the image, or a mount without a source. Gantry names
/// it after its slot and path, so that the slot's next task gets its data, as in Compose. Pure.
/// </summary>
public static class AnonymousVolume
{
    public const string ServiceLabel = "dev.gantry.volume.service";
    public const string PathLabel = "dev.gantry.volume.path";

    private const int MaxPathLetters = 40;
    private const int HashLength = 6;

    /// <summary>
    /// The Filesystem Hierarchy Standard allows deleting what is in these; keeping it would tie stateless tasks to a
    /// node.
    /// </summary>
    private static readonly string[] DisposableFolders = ["/tmp", "/var/tmp", "/run", "/var/run", "/var/cache"];

    /// <summary>Returns its name, for example <c>shop_db.{{.Task.Slot}}.var-lib-data-1a2b3c</c>.</summary>
    /// <param name="service">Full name.</param>
    public static string GetNameTemplate(string service, string path)
    {
        var letters = string.Concat(
            path.Trim('/').Take(MaxPathLetters).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-')
        );
        return $"{service}.{VolumeNameTemplate.Slot}.{letters}-{StableHash.ComputeSha256Hex(path)[..HashLength]}";
    }

    /// <summary>Whether a volume is named like one of this slot, at any path.</summary>
    /// <param name="service">Full name.</param>
    public static bool BelongsTo(string volume, string service, int slot)
    {
        var prefix = $"{service}.{slot}.";
        return volume.StartsWith(prefix, StringComparison.Ordinal) && !volume.AsSpan(prefix.Length).Contains('.');
    }

    /// <summary>Returns how to create it, with the template as its name.</summary>
    /// <param name="service">Name within the stack.</param>
    public static VolumeSpec CreateSpec(string stack, string service, ContainerSpec container, string path) =>
        new(GetNameTemplate($"{stack}_{service}", path))
        {
            Labels = new SortedDictionary<string, string>(
                FindMount(container, path)?.Labels.ToDictionary() ?? [],
                StringComparer.Ordinal
            )
            {
                [ServiceLabel] = service,
                [PathLabel] = path,
            },
        };

    /// <returns>Null if only the image declares the path.</returns>
    public static Mount? FindMount(ContainerSpec container, string path) =>
        container.Mounts.FirstOrDefault(m => m.Target.TrimEnd('/') == path);

    /// <summary>Returns the paths at which a container gets such a volume, without a slash at the end.</summary>
    /// <param name="imagePaths">The volumes that its image declares.</param>
    public static IEnumerable<string> GetPaths(ContainerSpec container, IEnumerable<string> imagePaths)
    {
        // A sidecar gets the volumes of its host task.
        var declared = container.VolumesFrom is null ? imagePaths.Select(p => p.TrimEnd('/')) : [];
        return declared
            .Except(container.Mounts.Select(m => m.Target.TrimEnd('/')))
            .Concat(
                container
                    .Mounts.Where(m => m is { Type: MountType.Volume, Source: null })
                    .Select(m => m.Target.TrimEnd('/'))
            )
            .Where(path => path.StartsWith('/') && !DisposableFolders.Any(folder => UnixPath.Contains(folder, path)));
    }
}
