namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>Enforces <c>max_replicas_per_node</c>.</summary>
internal static class ReplicaLimitFilter
{
    public static bool Accepts(in CandidateNode candidate) =>
        candidate.Query.Request.Placement.MaxReplicasPerNode is var max && (max <= 0 || candidate.ServiceTasks < max);

    public static string DescribeRejection(in CandidateNode candidate) =>
        $"max_replicas_per_node {candidate.Query.Request.Placement.MaxReplicasPerNode}: "
        + $"has {candidate.ServiceTasks} of {candidate.Query.Service}";

    public static string SuggestFix(in CandidateNode candidate) =>
        $"raise max_replicas_per_node to {candidate.ServiceTasks + 1}";
}
