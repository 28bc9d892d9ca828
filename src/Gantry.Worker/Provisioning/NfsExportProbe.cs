using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Provisioning;

namespace Gantry.Worker.Provisioning;

/// <summary>
/// Looks an export up as a client does. nfs-ganesha starts and keeps running even if it cannot export a folder, and a
/// node need not have an NFS client.
/// </summary>
/// <remarks>source: RFC 5531 for the call, RFC 7530 for the operations.</remarks>
internal static class NfsExportProbe
{
    private const int LastFragment = int.MinValue;
    private const int ReplyWords = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static async Task<bool> IsExportedAsync(string address, string name, CancellationToken ct)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeoutCts.CancelAfter(Timeout);
        try
        {
            // A reset instead of TIME_WAIT: privileged ports are few, and mounts need them too.
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.LingerState = new LingerOption(enable: true, seconds: 0);
            socket.Bind(new IPEndPoint(IPAddress.Parse(address), RandomNumberGenerator.GetInt32(665, 1024)));
            await socket.ConnectAsync(IPAddress.Parse(address), ProvisionedResource.NfsPort, timeoutCts.Token);
            await socket.SendAsync(CreateLookup(name), timeoutCts.Token);

            // After the length, the ID and the type: accepted, an empty verifier, executed, and the status of NFS. All are 0.
            var reply = new byte[ReplyWords * sizeof(int)];
            await using var stream = new NetworkStream(socket);
            await stream.ReadExactlyAsync(reply, timeoutCts.Token);
            return !reply.AsSpan(3 * sizeof(int)).ContainsAnyExcept((byte)0);
        }
        catch (Exception ex) when (ex is SocketException or IOException or OperationCanceledException)
        {
            ct.ThrowIfCancellationRequested();
            return false;
        }
    }

    private static byte[] CreateLookup(string name)
    {
        int[] call = [1, 0, 2, 100003, 4, 1]; // ID, call, RPC version, NFS, its version, COMPOUND
        int[] credentials = [1, 20, 0, 0, 0, 0, 0, 0, 0]; // AUTH_SYS as root without groups, and no verifier
        int[] operations = [0, 0, 2, 24, 15, name.Length]; // no tag, NFS 4.0, two operations: PUTROOTFH and LOOKUP
        int[] words = [0, .. call, .. credentials, .. operations];
        var message = new byte[(words.Length * sizeof(int)) + ((name.Length + 3) & ~3)];
        words[0] = LastFragment | (message.Length - sizeof(int));
        foreach (var (index, word) in words.Index())
            BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(index * sizeof(int)), word);
        Encoding.ASCII.GetBytes(name, message.AsSpan(words.Length * sizeof(int)));
        return message;
    }
}
