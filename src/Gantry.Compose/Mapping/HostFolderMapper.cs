using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.shared_folders</c> and <c>local_folders</c>, which say whether a host folder keeps a service on its node.</summary>
internal static class HostFolderMapper
{
    /// <returns>Null if the service lists none.</returns>
    public static IReadOnlyList<string>? Resolve(List<YamlValue> items, List<Mount> mounts)
    {
        var paths = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var item in items)
        {
            if (item.ReadNonEmptyString() is not { } text)
                continue;
            var path = PathNormalizer.Clean(text);
            if (mounts.Exists(mount => mount is { Type: MountType.Bind, ProjectPath: null } && mount.Source == path))
                paths.Add(path);
            else
                item.ReportError(
                    "bad_volume",
                    $"{item.Path} is {ComposeProblemCollector.Quote(text)}, but the service mounts no such folder of its node.",
                    "Use the absolute source of one of its bind mounts."
                );
        }

        return paths.Count == 0 ? null : [.. paths];
    }
}
