using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Orchestration.Dangers;

/// <summary>Finds the new mounts of a single SQLite file, whose write-ahead log would end with the container. Pure.</summary>
internal static class SqliteFileFinder
{
    /// <summary>Returns a suspect for each new host path that is named like a file. The nodes tell what it is.</summary>
    public static IEnumerable<SuspectedDanger> Find(DeclaredStack before, DeclaredStack after)
    {
        var mounted = before.Services.SelectMany(service => HostPaths.GetWritable(service.Container)).ToHashSet();
        foreach (var service in after.Services)
        {
            var added = HostPaths.GetWritable(service.Container).Except(mounted).ToList();
            foreach (var mount in service.Container.Mounts.Where(mount => added.Contains(mount.Source!)))
            {
                var isNamedLikeFile = Path.HasExtension(mount.Source) || Path.HasExtension(mount.Target);
                if (isNamedLikeFile && LosesLog(service.Container, mount))
                    yield return Create(service.FullName, mount.Source!) with
                    {
                        NeedsWriteAheadLog = true,
                    };
            }
        }
    }

    /// <summary>Whether the container can write to the file, and its log is in no mount.</summary>
    public static bool LosesLog(ContainerSpec container, Mount file) =>
        !file.ReadOnly
        && !container.Mounts.Any(other =>
            other is { ReadOnly: false, Type: not MountType.Tmpfs }
            && UnixPath.Contains(other.Target, $"{file.Target}-wal")
        );

    public static SuspectedDanger Create(string service, string path) =>
        new(
            Danger.SqliteFile,
            path,
            $"{service} would mount the SQLite database {path} as a single file. SQLite keeps the latest writes in a log beside it, which would be lost with the container. Mount its folder instead."
        );
}
