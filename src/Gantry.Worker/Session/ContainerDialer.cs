using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Session;

/// <summary>Connects to a port from inside a container's network, so that a program which listens only on loopback answers too.</summary>
internal static class ContainerDialer
{
    private const int NetworkNamespace = 0x40000000;

    /// <exception cref="SocketException">Nothing listens on the port.</exception>
    /// <exception cref="IOException">The container has ended.</exception>
    public static async Task<Socket> ConnectAsync(ContainerDetails container, int port, CancellationToken ct)
    {
        var own = container.NetworkSettings.Networks.Values.Select(endpoint =>
            IPAddress.TryParse(endpoint.IpAddress, out var parsed) ? parsed : null
        );
        foreach (var address in own.OfType<IPAddress>().Prepend(IPAddress.Loopback).Append(IPAddress.IPv6Loopback))
        {
            if (await TryConnectAsync(container.State.Pid, new IPEndPoint(address, port), ct) is { } socket)
                return socket;
        }

        throw new SocketException((int)SocketError.ConnectionRefused);
    }

    private static async Task<Socket?> TryConnectAsync(int process, IPEndPoint endpoint, CancellationToken ct)
    {
        // A socket belongs to the namespace of the thread that creates it. That thread ends afterwards.
        var socket = await Task.Factory.StartNew(
            () =>
            {
                using var network = File.OpenHandle($"/proc/{process}/ns/net");
                return SetNamespace(network, NetworkNamespace) == 0
                    ? new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
                    : throw new IOException(new Win32Exception().Message);
            },
            ct,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );
        try
        {
            await socket.ConnectAsync(endpoint, ct);
            return socket;
        }
        catch (Exception ex) when (ex is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            ct.ThrowIfCancellationRequested();
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static extern int SetNamespace(SafeHandle file, int type);
}
