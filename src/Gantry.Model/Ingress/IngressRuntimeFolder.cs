namespace Gantry.Model.Ingress;

/// <summary>The files through which a worker and the ingress of its node meet. In memory, because there are private keys among them.</summary>
/// <param name="Path">Short: the paths of sockets may have 107 bytes.</param>
public sealed record IngressRuntimeFolder(string Path)
{
    /// <summary>Held by the keeper as long as it runs.</summary>
    public string Lock => System.IO.Path.Combine(Path, "lock");

    /// <summary>The keeper's process id. Not in the locked file, which nobody else can read.</summary>
    public string ProcessId => System.IO.Path.Combine(Path, "pid");

    /// <summary>A link to the program that the keeper starts.</summary>
    public string Program => System.IO.Path.Combine(Path, "gantry");

    /// <summary>The last configuration, for the next process.</summary>
    public string Config => System.IO.Path.Combine(Path, "config.json");

    /// <summary>A link to the socket of the newest process.</summary>
    public string Control => System.IO.Path.Combine(Path, "control");

    /// <summary>The addresses on which it cannot listen, one a line.</summary>
    public string Unavailable => System.IO.Path.Combine(Path, "unavailable");

    /// <summary>The addresses that the keeper was started with.</summary>
    public string Addresses => System.IO.Path.Combine(Path, "addresses");

    /// <summary>The ports that it must leave to services, one a line.</summary>
    public string Yielded => System.IO.Path.Combine(Path, "yielded");

    /// <summary>Locked by the process that has the UDP port.</summary>
    public string Http3Lock => System.IO.Path.Combine(Path, "http3.lock");

    public string SocketOf(int process) => System.IO.Path.Combine(Path, $"control.{process}");

    /// <summary>Whether a keeper runs.</summary>
    public bool IsKept
    {
        get
        {
            try
            {
                using var free = new FileStream(Lock, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
                return false;
            }
            catch (Exception absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
            {
                return false;
            }
            catch (IOException)
            {
                return true;
            }
        }
    }

    /// <summary>The process id of the keeper; null if none runs.</summary>
    public int? Keeper => IsKept && int.TryParse(File.ReadAllText(ProcessId), out var id) ? id : null;

    /// <summary>Points a link to another target. Whoever opens it finds the old one or the new one.</summary>
    public static void Link(string link, string target)
    {
        var draft = $"{link}.{Environment.ProcessId}.new";
        File.Delete(draft);
        File.CreateSymbolicLink(draft, target);
        File.Move(draft, link, overwrite: true);
    }
}
