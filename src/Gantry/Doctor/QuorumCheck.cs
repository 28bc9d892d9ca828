using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Conditions;

namespace Gantry.Doctor;

/// <summary>Checks that several managers can lose one of them. Pure.</summary>
internal static class QuorumCheck
{
    public static IEnumerable<DoctorCheck> Evaluate(ClusterStatus status)
    {
        var managers = status.Managers;
        if (managers.Count < 2)
            yield break;
        var tolerance = status.DescribeTolerance();
        yield return (managers.Count > 2 || status.HasExternalEtcd)
        && !status.Conditions.Any(found => found is { Kind: Condition.OfManager } or { Type: ConditionType.QuorumLost })
            ? DoctorCheck.Pass("managers", tolerance)
            : DoctorCheck.Warn("managers", tolerance, "gantry cluster status");
    }
}
