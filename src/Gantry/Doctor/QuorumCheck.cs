using Gantry.Cli.Output;
using Gantry.Model.Api;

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
        && managers.All(manager => manager is { IsReachable: true, Problem: null })
            ? DoctorCheck.Pass("managers", tolerance)
            : DoctorCheck.Warn("managers", tolerance, "gantry cluster status");
    }
}
