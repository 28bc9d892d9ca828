using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks the kernel's features. Only features that Gantry uses today can fail. Pure.</summary>
internal static class KernelCheck
{
    // The oldest kernel of a supported enterprise distribution (RHEL 8).
    private static readonly Version OldestTestedVersion = new(4, 18);

    /// <summary>All features that a probe should look for.</summary>
    public static readonly IReadOnlyList<string> Features =
    [
        "overlay",
        "bridge",
        "veth",
        "nf_tables",
        "br_netfilter",
        "tun",
    ];

    public static IEnumerable<DoctorCheck> Evaluate(KernelProbeResult kernel, bool engineRuns)
    {
        yield return CheckVersion(kernel.Release);
        yield return CheckFeatures(kernel);
        yield return CheckTools(kernel);
        yield return CheckMesh(kernel);
        yield return CheckForwarding(kernel, engineRuns);
    }

    private static DoctorCheck CheckVersion(string release)
    {
        var digits = release.Split('.', 3) is [var major, var minor, ..]
            ? $"{major}.{string.Concat(minor.TakeWhile(char.IsAsciiDigit))}"
            : release;
        return Version.TryParse(digits, out var version) && version < OldestTestedVersion
            ? DoctorCheck.Warn(
                "kernel",
                $"Linux {release} is older than the oldest tested version.",
                $"Use a distribution with Linux {OldestTestedVersion} or newer."
            )
            : DoctorCheck.Pass("kernel", $"Linux {release}");
    }

    private static DoctorCheck CheckFeatures(KernelProbeResult kernel)
    {
        var absent = Features.Where(f => kernel.Features.GetValueOrDefault(f) == false).ToList();
        var needed = absent.Where(f => f is "bridge" or "veth" or "nf_tables").ToList();
        if (needed.Count > 0)
        {
            return DoctorCheck.Fail(
                "kernel features",
                $"Missing kernel features: {string.Join(", ", needed)}. Without them, {DescribeFeatures(needed)}.",
                $"Run modprobe -a {string.Join(' ', needed)}; if that fails, install the distribution's full kernel (linux-image-amd64, linux-modules-extra)."
            );
        }

        if (absent.Count > 0)
            return DoctorCheck.Warn(
                "kernel features",
                $"Missing kernel features: {string.Join(", ", absent)}. Without them, {DescribeFeatures(absent)}.",
                $"Run modprobe -a {string.Join(' ', absent)}, and add the names to /etc/modules-load.d/gantry.conf."
            );
        var unknown = Features.Where(f => kernel.Features.GetValueOrDefault(f) is null).ToList();
        return unknown.Count > 0
            ? DoctorCheck.Warn(
                "kernel features",
                $"Cannot determine whether the kernel supports {string.Join(", ", unknown)}.",
                $"Check with: modprobe -a {string.Join(' ', unknown)}"
            )
            : DoctorCheck.Pass("kernel features", string.Join(", ", Features));
    }

    private static string DescribeFeatures(IEnumerable<string> features) =>
        string.Join(
            "; ",
            features
                .Select(f =>
                    f switch
                    {
                        "overlay" => "Docker needs more disk space and time for images",
                        "bridge" or "veth" => "containers have no network",
                        "nf_tables" => "ports cannot be published",
                        "br_netfilter" => "firewall rules do not apply to traffic within a network",
                        "tun" =>
                            "containers on different machines cannot reach each other, unless the kernel supports WireGuard",
                        _ => "some features do not work",
                    }
                )
                .Distinct()
        );

    private static DoctorCheck CheckTools(KernelProbeResult kernel) =>
        kernel switch
        {
            { HasNft: false } => DoctorCheck.Fail(
                "packet rules",
                "The nftables library is missing: ports cannot be published.",
                "apt-get install nftables (dnf install nftables, apk add nftables)"
            ),
            { HasIptables: false } => DoctorCheck.Warn(
                "packet rules",
                "The iptables command is missing: Docker needs it, and Gantry cannot check whether the FORWARD policy is DROP.",
                "apt-get install iptables (dnf install iptables-nft, apk add iptables)"
            ),
            _ => DoctorCheck.Pass("packet rules", "nftables and iptables"),
        };

    private static DoctorCheck CheckMesh(KernelProbeResult kernel) =>
        kernel.HasWireGuard
            ? DoctorCheck.Pass("wireguard", "wg")
            : DoctorCheck.Warn(
                "wireguard",
                "The wg command is missing: containers on different machines cannot reach each other.",
                "apt-get install wireguard-tools wireguard-go (dnf install wireguard-tools, apk add wireguard-tools-wg)"
            );

    private static DoctorCheck CheckForwarding(KernelProbeResult kernel, bool engineRuns)
    {
        if (kernel.ForwardsPackets)
            return DoctorCheck.Pass("forwarding", "net.ipv4.ip_forward is 1");
        return engineRuns
            ? DoctorCheck.Fail(
                "forwarding",
                "net.ipv4.ip_forward is 0: containers cannot reach external networks, and published ports do not respond.",
                "Run sysctl -w net.ipv4.ip_forward=1, and add it to /etc/sysctl.d/99-gantry.conf."
            )
            : DoctorCheck.Warn(
                "forwarding",
                "net.ipv4.ip_forward is 0.",
                "Docker enables it when it starts. To enable it now: sysctl -w net.ipv4.ip_forward=1"
            );
    }
}
