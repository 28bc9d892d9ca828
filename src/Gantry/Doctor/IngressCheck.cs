using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks that the ingress proxy could drop root's privileges. Pure.</summary>
internal static class IngressCheck
{
    public static IEnumerable<DoctorCheck> Evaluate(IEnumerable<IngressProbeResult> proxies) =>
        proxies
            .Where(proxy => proxy.IsRoot)
            .Select(proxy =>
                DoctorCheck.Warn(
                    "ingress",
                    "The proxy runs as root, because it was started without the capabilities SETUID and SETGID.",
                    $"Install the current package or systemd unit, and restart Gantry. Then restart the ingress, which closes its connections: kill {proxy.Supervisor}"
                )
            );
}
