using System.Diagnostics;
using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks whether the engine can be used. Pure.</summary>
internal static class EngineCheck
{
    /// <param name="address">The engine's address, as <c>unix:///PATH</c>.</param>
    public static DoctorCheck Evaluate(string address, EngineConnectionResult engine) =>
        engine switch
        {
            EngineConnectionResult.NoSocket => DoctorCheck.Fail(
                "engine",
                $"No Docker socket found at {address}.",
                "Install and start Docker: apt-get install docker.io (dnf install moby-engine, apk add docker). Or specify its socket with --engine."
            ),
            EngineConnectionResult.PermissionDenied => DoctorCheck.Fail(
                "engine",
                $"Permission denied while opening {address}.",
                "Run as root, or run usermod -aG docker $USER and log in again."
            ),
            EngineConnectionResult.Unresponsive { Reason: var reason } => DoctorCheck.Fail(
                "engine",
                $"{address}: {reason}.",
                "Restart Docker with systemctl restart docker. To see its log, run journalctl -u docker."
            ),
            EngineConnectionResult.Unsupported { Reason: var reason } => DoctorCheck.Fail(
                "engine",
                $"{address}: {reason}.",
                "Install Docker Engine 20.10 or newer, or specify another socket with --engine."
            ),
            EngineConnectionResult.Available { Os: not "linux" } available => DoctorCheck.Fail(
                "engine",
                $"Docker {available.Version} runs {available.Os} containers, not Linux containers.",
                "Use a Docker Engine that runs Linux containers."
            ),
            EngineConnectionResult.Available { UsesNftables: true } available => DoctorCheck.Fail(
                "engine",
                $"Docker {available.Version} uses its nftables backend, which Gantry does not support: published ports and traffic between nodes may be blocked.",
                "Remove firewall-backend from /etc/docker/daemon.json and from the options of dockerd, and restart Docker."
            ),
            EngineConnectionResult.Available { IsRootless: true } available => DoctorCheck.Warn(
                "engine",
                $"Docker {available.Version} runs in rootless mode: published ports and resource limits may not work.",
                "Use a Docker Engine that runs as root: --engine unix:///var/run/docker.sock"
            ),
            EngineConnectionResult.Available available => DoctorCheck.Pass(
                "engine",
                $"{available.Version}, API {available.Api}, {available.StorageDriver}"
            ),
            _ => throw new UnreachableException(),
        };
}
