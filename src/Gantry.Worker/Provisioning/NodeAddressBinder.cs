using System.Net;
using System.Net.Sockets;
using Gantry.Model.NodeOperations;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Provisioning;

/// <summary>Checks that a provisioned program can listen on the node's address in the mesh.</summary>
internal static class NodeAddressBinder
{
    private const string Label = "lo:gantry-self";

    /// <summary>A node that is alone in its cluster has no mesh interface. Its address is then put on the loopback interface.</summary>
    public static async Task EnsureAddressAsync(string address, CancellationToken ct)
    {
        if (TryBind(IPAddress.Parse(address), port: 0) == SocketError.AddressNotAvailable)
            await MeshInterface.RunAsync(["address", "replace", $"{address}/32", "dev", "lo", "label", Label], ct);
    }

    /// <exception cref="NodeOperationException">Another program listens on one of the TCP ports.</exception>
    public static void RequireFreePorts(params int[] ports)
    {
        foreach (var port in ports.Where(IsInUse))
            throw new NodeOperationException(
                $"Port {port}/tcp is in use on the node. Find the program with 'ss -lntp', and stop it."
            );
    }

    /// <summary>Whether a program listens on a TCP port.</summary>
    public static bool IsInUse(int port) => TryBind(IPAddress.Any, port) == SocketError.AddressAlreadyInUse;

    private static SocketError TryBind(IPAddress address, int port)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, port));
            return SocketError.Success;
        }
        catch (SocketException ex)
        {
            return ex.SocketErrorCode;
        }
    }
}
