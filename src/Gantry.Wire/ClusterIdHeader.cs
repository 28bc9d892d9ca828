namespace Gantry.Wire;

/// <summary>Response headers that carry information about the managers' CAs.</summary>
public static class ClusterIdHeader
{
    /// <summary>
    /// Sent along with the CAs: the cluster's id, for a machine that receives another CA than it expects.
    /// </summary>
    public const string Cluster = "Gantry-Cluster";
}
