using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>Finds the tasks that write to the same files. Pure.</summary>
internal static class SecondWriterFinder
{
    private const string SafeOnlyForUploads = "That is safe for uploads, but not for a database.";

    /// <summary>Returns the pairs of writers that a change adds, or turns into databases.</summary>
    public static IEnumerable<SuspectedDanger> FindDangers(DeclaredStack before, DeclaredStack after)
    {
        var running = FindPairs(before).ToLookup(pair => pair.Key);
        foreach (var pair in FindPairs(after))
        {
            var isKnown = running[pair.Key].Any(old => old.IsDatabase || !pair.IsDatabase);
            if (isKnown)
                continue;
            var mayHoldDatabase =
                pair.IsDatabase || (pair.One.IsVolume && after.FindExisting(pair.One.Source).Count > 0);
            if (mayHoldDatabase)
                yield return pair.ToDanger(pair.Describe("It holds a database, which a second writer corrupts."));
        }
    }

    /// <summary>Returns the databases whose server a one-off command would start a second time. Their tools are no danger.</summary>
    public static IEnumerable<SuspectedDanger> FindForCommand(DeclaredStack stack, Service command)
    {
        var commands = stack
            .State.GetServices(stack.Name)
            .Where(other =>
                other.OneOffOf is not null
                && other.Id != command.Id
                && stack.State.GetRuns(other.Id).Any(run => !run.HasFinished)
            );
        var running = stack
            .ReadOthers()
            .Where(other => !other.IsStopped)
            .Prepend(stack with { Services = [.. stack.Services, .. commands] });
        foreach (var pair in Join([.. GetWriters(stack, command)], running.SelectMany(GetWriters)))
        {
            var mayHoldDatabase = pair.IsDatabase || pair.One.IsVolume;
            if (!pair.RunsSameProgram || !mayHoldDatabase)
                continue;
            var other = pair.Other.Service.FullName;
            yield return pair.ToDanger(
                $"The command would start the program of {other} a second time on {pair.One.Source}. That holds a database, which a second writer corrupts. Name another command, or stop {other} first."
            );
        }
    }

    /// <summary>Describes the volumes that replicas share. That is right for uploads, and wrong for a database that is not recognized.</summary>
    public static IEnumerable<string> DescribeReplicas(DeclaredStack stack, string? service = null) =>
        GetWriters(stack)
            .Where(writer => service is null || writer.Service.Name == service)
            .Where(writer => writer.IsLocalVolume && IsSharedByReplicas(stack, writer))
            .Select(writer => new WriterPair(writer, writer).Describe(SafeOnlyForUploads));

    /// <summary>Describes the local volumes that another stack writes to, which the author of this one does not see.</summary>
    public static IEnumerable<string> DescribeOtherStacks(DeclaredStack stack) =>
        FindAcrossStacks(stack, GetWriters(stack))
            .Where(pair => pair.One.IsLocalVolume)
            .Select(pair => pair.Describe(SafeOnlyForUploads));

    private static IEnumerable<WriterPair> FindPairs(DeclaredStack stack)
    {
        var writers = GetWriters(stack);
        var replicas = writers
            .Where(writer => IsSharedByReplicas(stack, writer))
            .Select(writer => new WriterPair(writer, writer));

        // Within one file, a backup tool or an init job mounts the volume of a database on purpose.
        var services = Join(writers, writers)
            .Where(pair =>
                string.CompareOrdinal(pair.One.Service.Name, pair.Other.Service.Name) < 0 && pair.RunsSameProgram
            );
        return [.. replicas, .. services, .. FindAcrossStacks(stack, writers)];
    }

    private static IEnumerable<WriterPair> FindAcrossStacks(DeclaredStack stack, List<Writer> writers)
    {
        if (writers.Count == 0 || stack.IsStopped)
            return [];
        var running = stack.ReadOthers().Where(other => !other.IsStopped);
        return Join(writers, running.SelectMany(GetWriters));
    }

    private static IEnumerable<WriterPair> Join(List<Writer> writers, IEnumerable<Writer> others)
    {
        var byFolder = others.ToLookup(other => other.Mount.Subpath);
        foreach (var one in writers)
        {
            foreach (var other in byFolder[one.Mount.Subpath].Where(one.SharesFilesWith))
                yield return new WriterPair(one, other);
        }
    }

    private static List<Writer> GetWriters(DeclaredStack stack)
    {
        var isSingleTask = stack.State.FindStack(stack.Name)?.Origin == StackOrigin.Task;
        var writers = new List<Writer>();
        foreach (var service in stack.Services.Where(service => DeclaredStack.GetMaxReplicas(service) > 0))
        {
            var keepsRunning = !service.FileSpec.Mode.IsJob && !isSingleTask;
            writers.AddRange(GetWriters(stack, service).Where(writer => keepsRunning || writer.IsServer));
        }

        return writers;
    }

    private static IEnumerable<Writer> GetWriters(DeclaredStack stack, Service service)
    {
        var container = service.Spec.Container;
        return MountCoverage
            .GetVolumeMounts(service)
            .Concat(container.Mounts.Where(IsFixedFolder))
            .Where(mount => !mount.ReadOnly)
            .Select(mount => new Writer(stack, service, mount, DatabaseImage.Find(container, mount.Target)));
    }

    private static bool IsFixedFolder(Mount mount) =>
        mount is { Type: MountType.Bind, Source: { } path } && !path.Contains("{{", StringComparison.Ordinal);

    private static bool IsSharedByReplicas(DeclaredStack stack, Writer writer)
    {
        var spec = writer.Service.FileSpec;
        var isOnePerNode = spec.Mode.IsGlobal || spec.Placement.MaxReplicasPerNode == 1;
        var isOnAllNodes = writer.IsVolume
            ? !stack.GetVolumeSpec(writer.Source).IsLocal
            : spec.Placement.SharedFolders?.Contains(writer.Source) is true;
        return DeclaredStack.GetMaxReplicas(writer.Service) > 1
            && spec.Container.SidecarOf is null
            && !VolumeNameTemplate.IsTemplate(writer.Source)
            && (isOnAllNodes || !isOnePerNode);
    }

    private sealed record Writer(DeclaredStack Stack, Service Service, Mount Mount, DatabaseImage? Database)
    {
        public string Source => Mount.Source!;

        public bool IsVolume => Mount.Type == MountType.Volume;

        public bool IsLocalVolume => IsVolume && Stack.GetVolumeSpec(Source).IsLocal;

        public bool IsServer => Database?.IsServer(Container) is true;

        public IEnumerable<string> Program =>
            [DatabaseImage.GetName(Container), .. Container.Entrypoint ?? [], .. Container.Command ?? []];

        private ContainerSpec Container => Service.Spec.Container;

        /// <summary>The folder of the node behind a bind mount, or behind a volume with the option <c>bind</c>.</summary>
        private string? HostFolder
        {
            get
            {
                if (!IsVolume)
                    return Source.TrimEnd('/');
                return IsLocalVolume ? Device?.TrimEnd('/') : null;
            }
        }

        private string? Device =>
            IsVolume && Stack.GetVolumeSpec(Source) is { IsPersistent: true } volume
                ? Stack.State.FindMadeVolume(Source)?.GetBoundFolder() ?? volume.Options.GetValueOrDefault("device")
                : null;

        private string? Server =>
            Stack
                .GetVolumeSpec(Source)
                .Options.GetValueOrDefault("o", "")
                .Split(',')
                .FirstOrDefault(option => option.StartsWith("addr=", StringComparison.Ordinal));

        public bool SharesFilesWith(Writer other)
        {
            if (IsVolume && HasSameName(other))
                return true;
            if (HostFolder is { } folder)
                return folder == other.HostFolder && MayShareNodeWith(other);
            return Device is { } export && export == other.Device && Server == other.Server;
        }

        private bool HasSameName(Writer other) =>
            VolumeNameTemplate.Matches(Source, other.Source) || VolumeNameTemplate.Matches(other.Source, Source);

        // The members of a store often have the same path, each on its own node.
        private bool MayShareNodeWith(Writer other)
        {
            var own = Service.FileSpec.Placement;
            var others = other.Service.FileSpec.Placement;
            if (own.Constraints.SequenceEqual(others.Constraints))
                return true;
            return Stack
                .State.Nodes.Where(new LoadIndependentNodeRequirements(own).MeetsConstraints)
                .Any(new LoadIndependentNodeRequirements(others).MeetsConstraints);
        }
    }

    /// <summary>Two services, or the same one twice for its replicas.</summary>
    private sealed record WriterPair(Writer One, Writer Other)
    {
        public (string, string, string) Key => (One.Source, One.Service.FullName, Other.Service.FullName);

        public bool IsDatabase => (One.Database ?? Other.Database) is not null;

        public bool RunsSameProgram =>
            (One.IsServer && Other.IsServer && One.Database == Other.Database)
            || One.Program.SequenceEqual(Other.Program);

        public SuspectedDanger ToDanger(string message) =>
            new(Danger.SecondWriter, One.Source, message)
            {
                NeedsDatabaseIn = IsDatabase
                    ? null
                    : $"/{One.Mount.Subpath}/".Replace("//", "/", StringComparison.Ordinal),
            };

        public string Describe(string consequence)
        {
            var name = One.Service.FullName;
            var storage = One.IsVolume ? $"volume {One.Source}" : $"folder {One.Source}";
            if (name != Other.Service.FullName)
                return $"{name} and {Other.Service.FullName} both write to {storage}. {consequence} Give each its own volume, or mount it with :ro in one of them.";

            var example = One.IsVolume && ProjectVolumeName.Parse(One.Source) is null ? One.Source : "data";
            return $"Several replicas of {name} write to the same folder: they share {storage}. {consequence} "
                + $"For one volume for each replica, mount one with a name such as \"{example}-{VolumeNameTemplate.Slot}\". If they only read it, mount it with :ro.";
        }
    }
}
