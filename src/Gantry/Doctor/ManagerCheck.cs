using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks whether the manager responds and belongs to the right cluster. Pure.</summary>
internal static class ManagerCheck
{
    public static IEnumerable<DoctorCheck> Evaluate(ManagerProbeResult? manager)
    {
        if (manager is null)
            yield break;
        yield return manager switch
        {
            { IsTrusted: false } => DoctorCheck.Fail(
                "manager",
                $"The certificate of {manager.Address} does not belong to this worker's cluster.",
                "Another server may be using that address, or someone may be intercepting the connection. Check that the address is correct. If the cluster is new, join it with a new token and an empty data directory."
            ),
            { Problem: { } problem } => DoctorCheck.Fail(
                "manager",
                problem,
                $"Check that gantry server is running there and that no firewall blocks TCP port {GetPort(manager.Address)}."
            ),
            { Refusal: { } refusal } => DoctorCheck.Fail("manager", $"{manager.Address} rejects this node.", refusal),
            { IsTrusted: true } => DoctorCheck.Pass("manager", $"{manager.Address}, same cluster as this worker"),
            { Authority: { } authority } => DoctorCheck.Pass(
                "manager",
                $"{manager.Address} responds; its join tokens start with gantry-join-1-{authority}"
            ),
            _ => DoctorCheck.Warn(
                "manager",
                $"{manager.Address} responds, but did not return a cluster CA.",
                "Check that this is the address of a Gantry server. 'gantry node token create' prints the correct address."
            ),
        };
    }

    private static int GetPort(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) ? uri.Port : 4000;
}
