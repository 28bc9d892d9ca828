namespace Gantry.Host.Files;

/// <summary>
/// The files that a worker shares with its node's ingress. Kept in memory, because they include private keys.
/// </summary>
/// <param name="Path">Short: the paths of sockets may have 107 bytes.</param>
public sealed record IngressRuntimeFolder(string Path)
{
    /// <summary>Has a folder for each node of this machine.</summary>
    public const string Parent = "/run/gantry/ingress";

    /// <summary>The lock file, held while the ingress supervisor runs.</summary>
    public string Lock => System.IO.Path.Combine(Path, "lock");

    /// <summary>
    /// The file with the supervisor's process ID. It is separate from the lock file, which other processes cannot read.
    /// </summary>
    public string ProcessId => System.IO.Path.Combine(Path, "pid");

    /// <summary>A link to the program that the supervisor starts.</summary>
    public string Program => System.IO.Path.Combine(Path, "gantry");

    /// <summary>The last configuration, for the next process.</summary>
    public string Config => System.IO.Path.Combine(Path, "config.json");

    /// <summary>A link to the socket of the newest process.</summary>
    public string Control => System.IO.Path.Combine(Path, "control");

    /// <summary>The addresses that the ingress cannot bind, one per line.</summary>
    public string Unavailable => System.IO.Path.Combine(Path, "unavailable");

    /// <summary>The addresses that the supervisor was started with.</summary>
    public string Addresses => System.IO.Path.Combine(Path, "addresses");

    /// <summary>The ports that the ingress must leave to services, one per line.</summary>
    public string Yielded => System.IO.Path.Combine(Path, "yielded");

    /// <summary>Locked by the process that has the UDP port.</summary>
    public string Http3Lock => System.IO.Path.Combine(Path, "http3.lock");

    public string GetSocketPath(int process) => System.IO.Path.Combine(Path, $"control.{process}");

    /// <summary>Whether an ingress supervisor is running.</summary>
    public bool IsKept
    {
        get
        {
            try
            {
                using var free = new FileStream(Lock, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
                return false;
            }
            catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
            {
                return false;
            }
            catch (IOException)
            {
                return true;
            }
        }
    }

    /// <summary>The process id of the supervisor; null if none runs.</summary>
    public int? Keeper => IsKept && int.TryParse(File.ReadAllText(ProcessId), out var id) ? id : null;

    /// <summary>The process id of the newest proxy; null if none has started.</summary>
    public int? Proxy => int.TryParse(new FileInfo(Control).LinkTarget?.Split('.')[^1], out var id) ? id : null;

    /// <summary>Atomically points a link to another target.</summary>
    public static void ReplaceLink(string link, string target)
    {
        var draft = $"{link}.{Environment.ProcessId}.new";
        File.Delete(draft);
        File.CreateSymbolicLink(draft, target);
        File.Move(draft, link, overwrite: true);
    }
}
