using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks whether the containers' packets fit the MTU of the machine's default route. Pure.</summary>
internal static class MtuCheck
{
    public static DoctorCheck Evaluate(MtuProbeResult? links) =>
        links switch
        {
            null => DoctorCheck.Warn(
                "mtu",
                "This machine has no default route: registries and other machines may be unreachable.",
                "To add a default route: ip route add default via ADDRESS"
            ),
            { Bridge: { } bridge } when links.BridgeMtu > links.LinkMtu => DoctorCheck.Warn(
                "mtu",
                $"The MTU of {bridge} ({links.BridgeMtu}) is larger than that of {links.Link} ({links.LinkMtu}): large packets may be lost.",
                $"Set \"mtu\": {links.LinkMtu} in /etc/docker/daemon.json, and restart Docker."
            ),
            { Bridge: null } => DoctorCheck.Pass("mtu", $"{links.Link} {links.LinkMtu}"),
            _ => DoctorCheck.Pass("mtu", $"{links.Link} {links.LinkMtu}, {links.Bridge} {links.BridgeMtu}"),
        };
}
