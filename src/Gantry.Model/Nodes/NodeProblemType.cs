using Gantry.Model.Conditions;

namespace Gantry.Model.Nodes;

/// <summary>The types of <see cref="NodeProblem"/>. All but the first two are shown as a condition of the same type.</summary>
public static class NodeProblemType
{
    /// <summary>It has no connections to the containers of other nodes.</summary>
    public const string MeshDown = "mesh_down";

    /// <summary>It cannot apply the rules for published ports and service addresses.</summary>
    public const string RulesFailed = "rules_failed";

    /// <summary>A write to its data directory hangs.</summary>
    public const string DiskStalled = ConditionType.DiskStalled;

    /// <summary>A write to its data directory has failed.</summary>
    public const string DiskUnwritable = ConditionType.DiskUnwritable;

    /// <summary>Requests from outside do not reach its ingress.</summary>
    public const string IngressBlocked = ConditionType.IngressBlocked;
}
