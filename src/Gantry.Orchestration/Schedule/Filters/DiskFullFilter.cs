namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>
/// Allows only tasks whose image is already present on a node with a full disk: a container that ended there can
/// restart, even in a cluster of one node.
/// </summary>
internal static class DiskFullFilter
{
    public static bool Accepts(in CandidateNode candidate) =>
        !candidate.Load.Node.IsDiskFull || candidate.Query.HasImage(candidate.Index);

    public static (string Reason, string Change) GetRejection(in CandidateNode candidate)
    {
        var node = candidate.Load.Node;
        return (
            $"disk: {QuantityFormatter.FormatBytes(node.Usage.DiskUsedBytes)} of {QuantityFormatter.FormatBytes(node.Facts.DiskBytes)} used, and the image is not on the node yet",
            "free disk space there"
        );
    }
}
