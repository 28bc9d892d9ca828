namespace Gantry.Manager.Orchestration.Schedule.Filters;

/// <summary>
/// Allows only tasks whose image is already present on a node with a full disk: a container that ended there can
/// restart, even in a cluster of one node.
/// </summary>
internal static class DiskFullFilter
{
    public static bool Passes(in CandidateNode candidate) => !candidate.Load.Node.IsDiskFull || candidate.Query.HasImage(candidate.Index);

    public static (string Reason, string Change) Refusal(in CandidateNode candidate)
    {
        var node = candidate.Load.Node;
        return ($"disk: {QuantityFormatter.Bytes(node.Usage.DiskUsedBytes)} of {QuantityFormatter.Bytes(node.Facts.DiskBytes)} used, and the image is not on the node yet", "free disk space there");
    }
}
