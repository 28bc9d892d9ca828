using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.Data.Backups.Drills;

/// <summary>Builds the container that a drill starts on restored data. Pure.</summary>
internal static class DrillSpecBuilder
{
    /// <summary>Is part of the names of a drill's service and volumes. Only those are cleaned up.</summary>
    public const string Mark = "gantry-drill-";

    /// <summary>Only the fields that are listed here are taken over, so no access to the node or the network is.</summary>
    /// <param name="scratch">The volume that has the data of each snapshot.</param>
    public static ServiceSpec Build(
        Service service,
        VolumeBackup backup,
        DrillPolicy policy,
        string name,
        NodeId node,
        IReadOnlyDictionary<BackupSnapshot, string> scratch
    )
    {
        var from = service.Container;
        var container = new ContainerSpec(from.Image)
        {
            ImageDigest = from.ImageDigest,
            BuiltImage = from.BuiltImage,
            PullPolicy = from.PullPolicy,
            Entrypoint = from.Entrypoint,
            Command = from.Command,
            Environment = from.Environment,
            Secrets = [.. from.Secrets.Where(secret => secret.Driver is null)],
            Configs = from.Configs,
            User = from.User,
            GroupAdd = from.GroupAdd,
            WorkingDir = from.WorkingDir,
            Hostname = from.Hostname ?? backup.Hostname,
            Init = from.Init,
            Tty = from.Tty,
            StdinOpen = from.StdinOpen,
            ReadOnly = from.ReadOnly,
            CapDrop = from.CapDrop,
            CapAdd =
            [
                .. from.CapAdd.Where(c => !HostPrivilegeDetector.Detect(new ContainerSpec("") { CapAdd = [c] }).Any()),
            ],
            Ulimits = from.Ulimits,
            ShmSizeBytes = from.ShmSizeBytes,
            Limits = from.Limits,
            HealthCheck = policy.SkipsHealthCheck ? new HealthCheck(["NONE"]) : from.HealthCheck,
            Probes = [.. from.Probes.Where(probe => probe.Kind == HealthProbeType.Command && !policy.SkipsHealthCheck)],
            StopSignal = "SIGKILL",
            Namespaces = new LinuxNamespaces { Network = "none" },
            Mounts = [.. GetMounts(service, scratch)],
        };
        return new ServiceSpec(name, container, ServiceMode.ReplicatedJob)
        {
            Restart = new RestartPolicy(RestartCondition.None),
            Placement = Placement.Anywhere with
            {
                Constraints = [.. service.Spec.Placement.Constraints, $"node.id=={node}"],
                Platform = service.Spec.Placement.Platform,
            },
            ImageByName = service.Spec.ImageByName,
        };
    }

    private static IEnumerable<Mount> GetMounts(Service service, IReadOnlyDictionary<BackupSnapshot, string> scratch)
    {
        var unnamed = service
            .GetAnonymousPaths(service.Container)
            .Select(path => new Mount(MountType.Volume, AnonymousVolume.GetNameTemplate(service.FullName, path), path));
        foreach (var mount in unnamed.UnionBy(service.Container.Mounts, mount => mount.Target.TrimEnd('/')))
        {
            var (snapshot, restored) = scratch.FirstOrDefault(pair =>
                VolumeNameTemplate.Matches(mount.Source ?? "", pair.Key.Volume)
            );

            // A project volume with one file may stand for a mounted file, which a volume cannot replace.
            if (mount.IsProjectVolume() && snapshot is null or { Files: 1 } && mount.Tree is not null)
                yield return mount with
                {
                    Type = MountType.Project,
                    Source = mount.ProjectPath,
                    Delivery = null,
                    ReadOnly = true,
                };
            else if (mount.Type == MountType.Volume || restored is not null)
                yield return new Mount(MountType.Volume, restored, mount.Target, mount.ReadOnly && restored is not null)
                {
                    Subpath = restored is null ? null : mount.Subpath,
                    NoCopy = restored is not null,
                };
            else if (mount.Type is MountType.Tmpfs or MountType.Project or MountType.Image)
                yield return mount;
        }

        foreach (var (_, volume) in scratch.Where(pair => pair.Key.IsDump))
            yield return new Mount(MountType.Volume, volume, DrillPolicy.DumpFolder, ReadOnly: true);
    }
}
