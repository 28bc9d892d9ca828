using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gantry.Cli.Output;

namespace Gantry.Roles;

/// <summary>Creates the control socket's file. Whoever may open it has full control of the cluster.</summary>
internal static partial class ControlSocket
{
    private const string Group = "gantry";

    /// <summary>Removes the socket of a killed server; fails if a server is still running.</summary>
    /// <exception cref="CliException">Another server responds there, or the path is not a socket.</exception>
    public static void Prepare(string path)
    {
        if (Path.GetDirectoryName(path) is { Length: > 0 } folder)
            Directory.CreateDirectory(folder);
        if (!File.Exists(path))
            return;
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException ex) when (ex.SocketErrorCode == SocketError.ConnectionRefused)
        {
            if (!IsSocket(path))
                throw new CliException(
                    ExitCode.Error,
                    $"{path} exists and is not a socket.",
                    "Choose another path with --socket, or move the file away."
                );
            File.Delete(path);
            return;
        }
        catch (SocketException ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot check whether another server uses {path}: {ex.Message}",
                "Check the owner of the socket, or choose another one with --socket."
            );
        }

        throw new CliException(
            ExitCode.Error,
            $"Another Gantry server already listens on {path}.",
            "Stop that server first, or start this one with a different --socket and --data-dir."
        );
    }

    /// <summary>
    /// Restricts the mode of files created until disposal, so that others can never open the socket, not even right
    /// after its creation.
    /// </summary>
    public static IDisposable RestrictToOwnerAndGroup() => new UmaskScope(SetMask(0b001_001_111));

    /// <summary>Gives the group gantry access, if it exists.</summary>
    public static void GrantGroupAccess(string path)
    {
        var line = File.Exists("/etc/group")
            ? File.ReadLines("/etc/group").FirstOrDefault(l => l.StartsWith(Group + ":", StringComparison.Ordinal))
            : null;
        if (line?.Split(':') is [_, _, var number, ..] && int.TryParse(number, out var group))
            _ = ChangeOwner(path, -1, group);
    }

    // Connecting to a plain file is refused too. open(2) works on everything but a socket.
    private static bool IsSocket(string path)
    {
        try
        {
            using var opened = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial int SetMask(int mask);

    [LibraryImport("libc", EntryPoint = "chown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, int owner, int group);

    private sealed class UmaskScope(int before) : IDisposable
    {
        public void Dispose() => _ = SetMask(before);
    }
}
