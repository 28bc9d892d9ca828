using Gantry.Host.Files;

namespace Gantry.Doctor;

/// <summary>Finds the ingress proxies that run on this machine.</summary>
internal static class IngressProbe
{
    public static List<IngressProbeResult> Read() =>
        Environment.IsPrivilegedProcess && Directory.Exists(IngressRuntimeFolder.Parent)
            ? [.. Directory.GetDirectories(IngressRuntimeFolder.Parent).Select(TryRead).OfType<IngressProbeResult>()]
            : [];

    // source: proc_pid_status(5)
    private static IngressProbeResult? TryRead(string path)
    {
        try
        {
            if (new IngressRuntimeFolder(path) is not { Keeper: { } supervisor, Proxy: { } proxy })
                return null;
            var isRoot = File.ReadAllText($"/proc/{proxy}/status").Contains("\nUid:\t0\t", StringComparison.Ordinal);
            return new IngressProbeResult(supervisor, isRoot);
        }
        catch (IOException)
        {
            // The process has just ended.
            return null;
        }
    }
}

/// <param name="Supervisor">The ID of the process that starts the proxy.</param>
/// <param name="IsRoot">Whether the proxy runs as root.</param>
internal sealed record IngressProbeResult(int Supervisor, bool IsRoot);
