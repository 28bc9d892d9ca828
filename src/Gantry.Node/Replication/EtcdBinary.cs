using System.ComponentModel;
using System.Diagnostics;
using Gantry.Host.Files;
using Gantry.Nodes.Settings;

namespace Gantry.Nodes.Replication;

/// <summary>Finds the etcd program.</summary>
internal static class EtcdBinary
{
    /// <summary>Where a promoted node saves the copy that it gets from the leader.</summary>
    public static string GetDownloadPath(string dataDirectory) => Path.Combine(dataDirectory, "etcd-3.5");

    /// <returns>The path of etcd 3.5; null if this machine has none.</returns>
    public static string? Find(ReplicationSettings settings, string dataDirectory)
    {
        string[] candidates = settings.EtcdBinary is { } given
            ? [given]
            :
            [
                .. ProgramLocator.FindAll("etcd"),
                GetDownloadPath(dataDirectory),
                .. ProgramLocator.FindAll("etcd-3.5"),
            ];
        return candidates.Where(File.Exists).FirstOrDefault(IsSupported);
    }

    public static string DescribeMissing(ReplicationSettings settings) =>
        settings.EtcdBinary is { } given
            ? $"--etcd-binary {given} is not etcd 3.5, or does not run on this machine."
            : "Several managers need etcd 3.5, which this machine lacks. Install Gantry's package, which contains it, or set --etcd-binary.";

    // In 3.4, a member that returns unseats the leader. 3.6 has other options.
    private static bool IsSupported(string path)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(path, "--version") { RedirectStandardOutput = true }
            );
            return process?.StandardOutput.ReadToEnd().StartsWith("etcd Version: 3.5.", StringComparison.Ordinal)
                == true;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
