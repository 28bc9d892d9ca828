using Gantry.Manager.Orchestration.Schedule.Filters;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Dangers;

/// <summary>Finds the tasks that write to the same files. Pure.</summary>
internal static class SecondWriterFinder
{
    /// <summary>Returns the pairs of writers that a change adds, or turns into databases.</summary>
    public static IEnumerable<SuspectedDanger> FindDangers(DeclaredStack before, DeclaredStack after)
    {
        var running = FindPairs(before).ToLookup(pair => pair.Key);
        return from pair in FindPairs(after)
            where !running[pair.Key].Any(old => old.IsDatabase || !pair.IsDatabase)
            where pair.IsDatabase || (pair.One.IsVolume && after.FindExisting(pair.One.Source).Count > 0)
            select pair.ToDanger(pair.Describe("It holds a database, which a second writer corrupts."));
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
        return from pair in Join([.. GetWriters(stack, command)], running.SelectMany(GetWriters))
            where pair.RunsSameProgram && (pair.IsDatabase || pair.One.IsVolume)
            let other = pair.Other.Service
            select pair.ToDanger(
                $"The command would start the program of {other.FullName} a second time on {pair.One.Source}. That holds a database, which a second writer corrupts. Name another command, or stop {other.FullName} first."
            );
    }

    /// <summary>Describes the volumes that replicas share. That is right for uploads, and wrong for a database that is not recognized.</summary>
    public static IEnumerable<string> DescribeReplicas(DeclaredStack stack, string? service = null) =>
        from writer in GetWriters(stack)
        where (service is null || writer.Service.Name == service) && writer.IsVolume
        where stack.GetVolumeSpec(writer.Source).IsLocal && IsSharedByReplicas(stack, writer)
        select new WriterPair(writer, writer).Describe("That is safe for uploads, but not for a database.");

    /// <summary>Describes the local volumes that another stack writes to, which the author of this one does not see.</summary>
    public static IEnumerable<string> DescribeOtherStacks(DeclaredStack stack) =>
        from pair in FindAcrossStacks(stack, GetWriters(stack))
        where pair.One.IsVolume && stack.GetVolumeSpec(pair.One.Source).IsLocal
        select pair.Describe("That is safe for uploads, but not for a database.");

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

    private static IEnumerable<WriterPair> FindAcrossStacks(DeclaredStack stack, List<Writer> writers) =>
        writers.Count == 0 || stack.IsStopped
            ? []
            : Join(writers, stack.ReadOthers().Where(other => !other.IsStopped).SelectMany(GetWriters));

    private static IEnumerable<WriterPair> Join(List<Writer> writers, IEnumerable<Writer> others)
    {
        var byFolder = others.ToLookup(other => other.Mount.Subpath);
        return from one in writers
            from other in byFolder[one.Mount.Subpath]
            where one.SharesFilesWith(other)
            select new WriterPair(one, other);
    }

    private static List<Writer> GetWriters(DeclaredStack stack) =>
        [
            .. from service in stack.Services
            where DeclaredStack.GetMaxReplicas(service) > 0
            from writer in GetWriters(stack, service)
            where
                writer.IsServer
                || !(service.FileSpec.Mode.IsJob || stack.State.FindStack(stack.Name)?.Origin == StackOrigin.Task)
            select writer,
        ];

    private static IEnumerable<Writer> GetWriters(DeclaredStack stack, Service service) =>
        from mount in DeclaredStack.GetVolumeMounts(service).Concat(service.Spec.Container.Mounts.Where(IsFixedFolder))
        where !mount.ReadOnly
        select new Writer(stack, service, mount, DatabaseImage.Find(service.Spec.Container, mount.Target));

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

        public bool IsServer => Database?.IsServer(Container) is true;

        public IEnumerable<string> Program =>
            [DatabaseImage.GetName(Container), .. Container.Entrypoint ?? [], .. Container.Command ?? []];

        private ContainerSpec Container => Service.Spec.Container;

        /// <summary>The folder of the node behind a bind mount, or behind a volume with the option <c>bind</c>.</summary>
        private string? HostFolder =>
            (
                !IsVolume ? Source
                : Stack.GetVolumeSpec(Source).IsLocal ? Device
                : null
            )?.TrimEnd('/');

        private string? Device =>
            IsVolume && Stack.GetVolumeSpec(Source) is { IsPersistent: true } volume
                ? volume.Options.GetValueOrDefault("device")
                : null;

        private string? Server =>
            Stack
                .GetVolumeSpec(Source)
                .Options.GetValueOrDefault("o", "")
                .Split(',')
                .FirstOrDefault(option => option.StartsWith("addr=", StringComparison.Ordinal));

        public bool SharesFilesWith(Writer other)
        {
            if (
                IsVolume
                && (
                    VolumeNameTemplate.Matches(Source, other.Source) || VolumeNameTemplate.Matches(other.Source, Source)
                )
            )
                return true;
            return HostFolder is { } folder
                ? folder == other.HostFolder && MayShareNodeWith(other)
                : Device is { } export && (export, Server) == (other.Device, other.Server);
        }

        // The members of a store often have the same path, each on its own node.
        private bool MayShareNodeWith(Writer other)
        {
            var (own, others) = (Service.FileSpec.Placement, other.Service.FileSpec.Placement);
            return own.Constraints.SequenceEqual(others.Constraints)
                || Stack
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
            var (name, storage) = (One.Service.FullName, $"{(One.IsVolume ? "volume" : "folder")} {One.Source}");
            if (name != Other.Service.FullName)
                return $"{name} and {Other.Service.FullName} both write to {storage}. {consequence} Give each its own volume, or mount it with :ro in one of them.";

            var example = One.IsVolume && ProjectVolumeName.Parse(One.Source) is null ? One.Source : "data";
            return $"Several replicas of {name} write to the same folder: they share {storage}. {consequence} "
                + $"For one volume for each replica, mount one with a name such as \"{example}-{VolumeNameTemplate.Slot}\". If they only read it, mount it with :ro.";
        }
    }
}
