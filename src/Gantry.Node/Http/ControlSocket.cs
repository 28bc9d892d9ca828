using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Gantry.Nodes.Http;

/// <summary>Creates the control socket's file. Whoever may open it has full control of the cluster.</summary>
internal static partial class ControlSocket
{
    private const string Group = "gantry";
    private const UnixFileMode OwnerAndGroup =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    /// <summary>Removes the socket of a killed server; fails if a server is still running.</summary>
    /// <exception cref="NodeException">Another server responds there, or the path is not a socket.</exception>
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
                throw new NodeException(
                    NodeFailure.Other,
                    $"{path} exists and is not a socket.",
                    "Choose another path with --socket, or move the file away."
                );
            File.Delete(path);
            return;
        }
        catch (SocketException ex)
        {
            throw new NodeException(
                NodeFailure.Other,
                $"Cannot check whether another server uses {path}: {ex.Message}",
                "Check the owner of the socket, or choose another one with --socket."
            );
        }

        throw new NodeException(
            NodeFailure.Other,
            $"Another Gantry server already listens on {path}.",
            "Stop that server first, or start this one with a different --socket and --data-dir."
        );
    }

    /// <summary>Binds the socket of a listener. A unix socket is open only to its owner and to the group gantry.</summary>
    public static Socket Bind(EndPoint endpoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);

        // Nobody can connect between binding and listening, so the mode is in place in time.
        if (endpoint is UnixDomainSocketEndPoint)
        {
            File.SetUnixFileMode($"{endpoint}", OwnerAndGroup);
            GrantGroupAccess($"{endpoint}");
        }

        return socket;
    }

    /// <summary>Gives the group gantry access, if it exists.</summary>
    private static void GrantGroupAccess(string path)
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

    [LibraryImport("libc", EntryPoint = "chown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, int owner, int group);
}
