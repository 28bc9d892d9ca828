using System.Diagnostics;
using Gantry.Host.Files;
using Gantry.Worker.Provisioning.HostServices;

namespace Gantry.Worker.Provisioning;

/// <summary>Removes what K3s leaves running when it stops: pods, their mounts, interfaces and firewall rules.</summary>
/// <remarks>source: what https://docs.k3s.io/upgrades/killall describes.</remarks>
internal static class K3sCleanup
{
    private static readonly string[] MountPrefixes =
    [
        "/run/k3s/",
        "/var/lib/kubelet/pods/",
        "/var/lib/kubelet/plugins/",
        "/run/netns/cni-",
    ];
    private static readonly string[] Interfaces = ["cni0", "flannel.1"];
    private static readonly string[] RuleMarkers = ["KUBE-", "CNI-", "FLANNEL", "flannel"];

    /// <param name="folder">The data folder of K3s.</param>
    public static async Task RunAsync(string folder, CancellationToken ct)
    {
        KillProgramsIn(folder);
        foreach (var mount in MountPrefixes.Append($"{folder}/").SelectMany(MountTable.Find))
            await HostProgram.RunAsync(["umount", "--lazy", mount], ct);
        foreach (var name in Interfaces.Where(name => Directory.Exists($"/proc/sys/net/ipv4/conf/{name}")))
            await HostProgram.RunAsync(["ip", "link", "delete", name], ct);

        foreach (
            var tool in ((string[])["iptables", "ip6tables"]).Where(tool =>
                ProgramLocator.FindInPath($"{tool}-save") is not null
            )
        )
        {
            var rules = (
                await HostProgram.TryRunAsync(HostProgram.CreateStartInfo($"{tool}-save", []), ct)
            ).Output.Split('\n');
            var others = Array.FindAll(rules, rule =>
                !RuleMarkers.Any(marker => rule.Contains(marker, StringComparison.Ordinal))
            );
            if (others.Length < rules.Length)
                await HostProgram.RunAsync([$"{tool}-restore"], ct, string.Join('\n', others));
        }
    }

    // K3s unpacks containerd and its shims into the data folder, and each pod is a child of a shim.
    private static void KillProgramsIn(string folder)
    {
        foreach (var process in Process.GetProcesses())
        {
            using (process)
            {
                if (FindProgram(process.Id)?.StartsWith($"{folder}/", StringComparison.Ordinal) == true)
                    process.Kill(entireProcessTree: true);
            }
        }
    }

    private static string? FindProgram(int process)
    {
        try
        {
            return new FileInfo($"/proc/{process}/exe").LinkTarget;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
