using System.Globalization;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>A change that gives a database another image, which may convert its files. Pure. See decision 0087.</summary>
/// <param name="Service">The database before the change.</param>
internal sealed record DatabaseUpgrade(Snapshot State, Service Service, ServiceSpec Next)
{
    /// <summary>A backup of this age is good enough for an upgrade that makes none itself.</summary>
    private static readonly TimeSpan RecentBackupAge = TimeSpan.FromMinutes(15);

    /// <summary>Whether a backup must come first. A database that is down does not wait: the new image may be the repair.</summary>
    public bool NeedsBackup => HasPolicy && CanBeSaved && State.GetTasks(Service.Id).Any(task => task.IsInService);

    private bool CanBeSaved =>
        MountCoverage.GetDatabaseMounts(Service).Any(mount => mount.Type == MountType.Volume)
        || MountCoverage.GetSavedFolders(Service).Any();

    private bool HasPolicy
    {
        get
        {
            if (Service.FileSpec.Backup?.Schedule == BackupSettings.Off || Next.Backup?.Schedule == BackupSettings.Off)
                return false;
            var hasDefault = State.FindByName<BackupSettings>(BackupSettings.Name)?.GetVolumeSchedule() is not null;
            return (hasDefault && !State.IsPreview(Service.Stack))
                || Service.FileSpec.Backup is not null
                || Next.Backup is not null;
        }
    }

    /// <returns>Null unless the stack has a database of that name, with another image.</returns>
    public static DatabaseUpgrade? Find(Snapshot state, string stack, ServiceSpec next)
    {
        if (state.FindService(stack, next.Name) is not { IsRemoved: false, FileSpec.Mode.IsJob: false } service)
            return null;
        if (HasImage(state, service, next.Container.GetImage()))
            return null;
        return MountCoverage.GetDatabaseMounts(service).Any() ? new DatabaseUpgrade(state, service, next) : null;
    }

    /// <summary>Like <see cref="Describe"/>, for the data that a removed database has left.</summary>
    /// <returns>Null unless the next service gets that data with another image.</returns>
    public static string? DescribeAfterRemoval(Snapshot state, string stack, ServiceSpec next)
    {
        if (RemovedServiceRules.Find(state, stack, next.Name) is not { } removed)
            return null;
        var (old, image) = (removed.Container, next.Container.Image);
        var isSameProgram = DatabaseImage.GetName(old) == DatabaseImage.GetName(next.Container);
        var mount = MountCoverage
            .GetDatabaseMounts(removed)
            .FirstOrDefault(left => isSameProgram || next.Container.Mounts.Any(other => other.Source == left.Source));
        if (mount is null || old.Image == image)
            return null;

        var place = VolumeNameTemplate.Expand(mount.Source!, slot: 1, node: null);
        var start =
            $"{removed.FullName} gets image {image}, which may convert the data that {old.Image} has left in {place}.";
        return DataInventory.Read(state).FindBestBackup(place) is { } newest
            ? $"{start} No backup is made first, because it is not running. Its newest backup is {newest.Name}, from {newest.At:u}."
            : $"{start} It has no backup, so there is no way back unless you copy that first.";
    }

    /// <summary>Says which backup has the data as a revision wrote it, how to restore it, and what that loses.</summary>
    public static string DescribeWayBack(Snapshot state, Service service, ServiceRevision earlier)
    {
        var image = earlier.Container.Image;
        var copy = DataInventory
            .Read(state)
            .ListCopies(service)
            .Where(other =>
                other is { IsUsable: true, IsEmpty: false, Backup: { } backup } && backup.Revision <= earlier.Number
            )
            .MaxBy(other => (other.Kind == DataCopyKind.Backup, other.At));
        if (copy is null)
            return $"No backup has the data as {image} wrote it.";
        if (copy.Kind == DataCopyKind.Dump)
            return $"The last dump from {image} lacks the writes since {copy.At:u}. To read it: gantry backup cat {copy.Name}";
        return $"Backup {copy.Name} has the data from {image}, without the writes since {copy.At:u}. To go back to it, run "
            + $"'gantry service scale {service.FullName}=0' and 'gantry backup restore {copy.Name}', and deploy {image}.";
    }

    /// <summary>Returns the name that accepts going on without a backup. It is valid only for this image.</summary>
    public string GetDangerName() => Danger.FormatName(Danger.NoBackup, Service.FullName, Next.Container.Image);

    /// <summary>Returns the name that accepts an older image. It is valid only for this image.</summary>
    public string GetDowngradeName() => Danger.FormatName(Danger.Downgrade, Service.FullName, Next.Container.Image);

    /// <summary>Whether the next image may be too old for the data. For the same tag, that holds only in a rollback.</summary>
    public bool IsBackwards() =>
        DescribeDowngrade() is not null || (Service.Container.Image == Next.Container.Image && HasStarted());

    /// <summary>Says why a rollback to that revision leaves the database as it is.</summary>
    public string DescribeKeptImage(int revision)
    {
        var wayBack = FindEarlierRevision() is { } earlier ? $" {DescribeWayBack(State, Service, earlier)}" : "";
        return $"{Service.FullName} keeps image {Service.Container.Image}, because an older one may not be able to read its data.{wayBack} "
            + $"To go back anyway: gantry stack rollback {Service.Stack} {revision} --accept {GetDowngradeName()}";
    }

    public bool HasRecentBackup(DateTimeOffset now) => FindNewestBackup()?.At > now - RecentBackupAge;

    /// <summary>Returns what a plan says about the way back; null if the release makes a backup first.</summary>
    public string? Describe()
    {
        if (FindEarlierRevision() is not null || DescribeDowngrade() is not null)
            return null;
        if (NeedsBackup)
            return null;

        var start = $"{Service.FullName} gets image {Next.Container.Image}, which may convert its data";
        if (!CanBeSaved)
            return $"{start}. Gantry does not back up its host folder, so there is no way back unless you copy that first.";
        if (FindNewestBackup() is { } newest)
            return $"{start}. No backup is made first, because {(HasPolicy ? "it is not running" : "it has no backup policy")}. Its newest backup is {newest.Name}, from {newest.At:u}.";
        return $"{start}. It has no backup, so there is no way back. To make one first: gantry backup run {Service.FullName}";
    }

    /// <returns>Null unless the next image is an earlier one or has a lower major version, and the present one has had the data.</returns>
    public string? DescribeDowngrade()
    {
        if (!HasStarted() || GetsOtherStorage())
            return null;
        var risk =
            $"image {Next.Container.Image}, which may not be able to read what {Service.Container.Image} has written.";
        if (
            FindEarlierRevision() is { } earlier
            && !(FindMajorVersion(Next.Container) > FindMajorVersion(Service.Container))
        )
            return IsRestored(earlier)
                ? null
                : $"{Service.FullName} returns to {risk} {DescribeWayBack(State, Service, earlier)}";
        var isLower =
            DatabaseImage.GetName(Next.Container) == DatabaseImage.GetName(Service.Container)
            && FindMajorVersion(Next.Container) < FindMajorVersion(Service.Container);
        return isLower ? $"{Service.FullName} gets the older {risk} Load a dump into a new volume instead." : null;
    }

    private static int? FindMajorVersion(ContainerSpec container)
    {
        var tag = container.Image.Split('@')[0].Split('/')[^1].Split(':').ElementAtOrDefault(1) ?? "";
        return int.TryParse(tag.TrimStart('v').Split('.', '-')[0], CultureInfo.InvariantCulture, out var major)
            ? major
            : null;
    }

    // An image that could not be pulled, for example, has written nothing.
    private bool HasStarted()
    {
        var tasks = State
            .GetTasks(Service.Id)
            .Where(task => State.FindRevision(Service.Id, task.Revision)?.Container.Image == Service.Container.Image)
            .ToList();
        return tasks is [] || tasks.Exists(task => task.Observed.StartedAt is not null);
    }

    // A deploy may pin the image that the service has run by its tag so far.
    private static bool HasImage(Snapshot state, Service service, ResolvedImage image) =>
        service.Container.GetImage() == image
        || (
            image.Identity is { } identity
            && identity == state.FindRevision(service.Id, service.Revision)?.ImageIdentity
        );

    /// <summary>Whether a backup of that revision was restored after the last start of the service.</summary>
    private bool IsRestored(ServiceRevision earlier)
    {
        var startedAt = State.GetTasks(Service.Id).Max(task => task.Observed.StartedAt) ?? DateTimeOffset.MinValue;
        var restores = State
            .GetUses(Service)
            .Select(use => use.Volume.Restore)
            .OfType<VolumeRestore>()
            .Concat(ListFolderRestores());
        return restores.Any(restore =>
            restore.At > startedAt
            && restore.Backup is { } id
            && State.FindByName<VolumeBackup>(id)?.Revision <= earlier.Number
        );
    }

    // A host folder has no record of its own.
    private IEnumerable<VolumeRestore> ListFolderRestores() =>
        from operation in State.GetAll<NodeOperation>()
        where
            operation.Restore is { IsInstalled: true, Path: null } restore
            && (Service.HostFolders ?? []).Any(folder => restore.Volumes.Contains(folder.ExpandPath()))
        select new VolumeRestore(operation.QueuedAt, operation.Restore!.Backup);

    private bool GetsOtherStorage() =>
        MountCoverage
            .GetDatabaseMounts(Service)
            .All(old => Next.Container.Mounts.Any(mount => mount.Target == old.Target && mount.Source != old.Source));

    private DataCopy? FindNewestBackup() =>
        DataInventory
            .Read(State)
            .ListCopies(Service)
            .Where(copy => copy is { Backup: not null, ProtectsCurrentData: true })
            .MaxBy(copy => copy.At);

    // After a rollback, later revisions exist that have not written the data.
    private ServiceRevision? FindEarlierRevision() =>
        Service.Container.Image == Next.Container.Image
            ? null
            : State
                .GetRevisions(Service.Id)
                .LastOrDefault(revision =>
                    revision.Number < Service.Revision && revision.Container.Image == Next.Container.Image
                );
}
