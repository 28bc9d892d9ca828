using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>Tells users what a service would lose with its storage, and how to keep it. Pure.</summary>
internal static class StorageMessages
{
    /// <summary>Returns the warning for one of <see cref="StorageVerdicts.FindSwitches"/>.</summary>
    public static string DescribeSwitch(StoragePair pair)
    {
        var volumes = string.Join(", ", pair.Volumes);
        if (pair.Fate == StorageFate.OtherPath)
            return $"{pair.Next.FullName} gets the data of volume {volumes} at {pair.Replacement!.Target} instead of {pair.Path}. Check that the program looks for it there.";
        var isUnnamedAndNew = pair.Fate == StorageFate.NewStorage && !pair.Next.Container.MountsVolume(pair.To!);
        var replacement =
            pair.MountAtPath is { Source: { } source } && !isUnnamedAndNew
                ? $"it mounts {source} there instead"
                : "the file mounts no named volume there";
        return $"{pair.Next.FullName} no longer gets the data of volume {volumes} at {pair.Path}: {replacement}. "
            + "The data is not copied, and the volume is kept.";
    }

    public static string DescribeEmptyStart(StoragePair pair, string volume) =>
        $"{pair.Next.FullName} would start without its data at {pair.Path}, which is in volume {volume}. "
        + $"To keep the data, mount {(pair.IsFolder ? pair.From!.TrimEnd('/') : $"a volume with `name: \"{pair.Mount.Source}\"`")} at that path.";

    public static string DescribeOtherFolder(StoragePair pair, string folder) =>
        $"{pair.Next.FullName} would create an empty database in the folder /{folder} of {(pair.Mount.Type == MountType.Bind ? "" : "volume ")}{pair.Mount.Source}, beside the one that it has. Keep PGDATA and the mount as they were, or stop the service and move its files first.";

    public static string DescribeLoss(StoragePair pair, string place) =>
        $"{pair.Next.FullName} would start without its data at {pair.Mount.Target}, which is in {(pair.IsFolder ? "folder" : "volume")} {place}. To keep the data, leave that mount as it is.";

    public static string DescribeChange(StoragePair pair, StorageChange change)
    {
        const string HowToReturn =
            "To go on there, stop the service, and replace those files with a copy of the current ones.";
        var start = pair.Old.IsRemoved
            ? "To take it along,"
            : $"To take it along, run 'gantry service scale {pair.Old.FullName}=0', then";
        var nodes = string.Join(", ", change.Nodes);
        if (pair.Fate == StorageFate.OtherNode)
            return change is { IsReturn: true, NextNodes: { } homes }
                ? $"{pair.Next.FullName} would start on node {string.Join(", ", homes)}, whose folder {change.From} lacks what the service has written to that of node {nodes}. To keep the data, leave that mount as it is. {HowToReturn}"
                : $"{pair.Next.FullName} would start on another node, without its data in folder {change.From} of node {nodes}. {start} copy that folder to the new node, and deploy again.";

        var loss = DescribeLoss(pair, change.From);
        if (change.IsReturn)
            return $"{loss} The service has used {change.To} before, which lacks the writes since. {HowToReturn}";
        if (pair is not { MountAtPath: not null, To: { } target } || change is not { Nodes: [_], NextNodes: null })
            return loss;
        return VolumeNameTemplate.IsTemplate(target + change.From)
            ? loss
            : $"{loss} {start} on node {nodes} `{FormatCopy(change.From, target)}`, and deploy again.";
    }

    private static string FormatCopy(string from, string to) =>
        $"{(StorageChange.IsFolder(to) ? "mkdir -p" : "docker volume create")} {to} && cp -a {FormatPath(from)}/. {FormatPath(to)}";

    private static string FormatPath(string place) =>
        StorageChange.IsFolder(place)
            ? place.TrimEnd('/')
            : $"\"$(docker volume inspect -f {{{{.Mountpoint}}}} {place})\"";
}
