using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Gantry.Model.Threading;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// Tells a node that the manager takes for down which of its volumes are stale. That node connects, and reads a JSON list of
/// <see cref="StaleVolume"/>. The port is open only while there is such a node. See decision 0088.
/// </summary>
internal sealed class StaleVolumeServer(TimeProvider time)
{
    private const int MaxAnswerBytes = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private volatile IReadOnlyDictionary<IPAddress, IReadOnlyList<StaleVolume>> _answers =
        new Dictionary<IPAddress, IReadOnlyList<StaleVolume>>();

    private TcpListener? _listener;
    private Task _serving = Task.CompletedTask;

    /// <summary>Sets what is told to whom. Idempotent, and not for concurrent use. A port that is in use is tried at the next call.</summary>
    /// <param name="own">This node's address in the mesh.</param>
    /// <param name="answers">By the address of the other node in the mesh, which WireGuard verifies.</param>
    public async Task ServeAsync(IPAddress own, IReadOnlyDictionary<IPAddress, IReadOnlyList<StaleVolume>> answers)
    {
        _answers = answers;
        var isListening =
            !_serving.IsCompleted && new IPEndPoint(own, StaleVolume.Port).Equals(_listener?.LocalEndpoint);
        if (isListening && answers.Count > 0)
            return;

        _listener?.Dispose();
        await _serving;
        _listener = answers.Count > 0 ? new TcpListener(own, StaleVolume.Port) : null;
        _serving = _listener is null ? Task.CompletedTask : AcceptAsync(_listener);
    }

    /// <returns>An empty list if the node knows of none, or does not answer within a second.</returns>
    public async Task<IReadOnlyList<StaleVolume>> AskAsync(IPAddress peer, CancellationToken ct)
    {
        try
        {
            return await TimeoutRunner.RunAsync(Timeout, time, token => ReadAnswerAsync(peer, token), ct);
        }
        catch (Exception ex) when (ex is JsonException || IsConnectionFailure(ex))
        {
            return [];
        }
    }

    private static bool IsConnectionFailure(Exception ex) => ex is SocketException or IOException or TimeoutException;

    private static async Task<IReadOnlyList<StaleVolume>> ReadAnswerAsync(IPAddress peer, CancellationToken ct)
    {
        using var client = new TcpClient(peer.AddressFamily);
        await client.ConnectAsync(peer, StaleVolume.Port, ct);
        var answer = new byte[MaxAnswerBytes];
        var length = await client.GetStream().ReadAtLeastAsync(answer, answer.Length, throwOnEndOfStream: false, ct);
        return JsonWithoutDefaults.Read<IReadOnlyList<StaleVolume>>(answer.AsSpan(0, length));
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        try
        {
            listener.Start();
            while (true)
            {
                using var client = await listener.AcceptSocketAsync();
                await AnswerAsync(client);
            }
        }
        catch (Exception ex) when (ex is SocketException or InvalidOperationException)
        {
            // The listener was closed, or could not be opened.
        }
    }

    private async Task AnswerAsync(Socket client)
    {
        try
        {
            if (client.RemoteEndPoint is IPEndPoint peer && _answers.TryGetValue(peer.Address, out var volumes))
                await TimeoutRunner.RunAsync(
                    Timeout,
                    time,
                    token => client.SendAsync(JsonWithoutDefaults.WriteBytes(volumes), token).AsTask(),
                    CancellationToken.None
                );
        }
        catch (Exception ex) when (IsConnectionFailure(ex))
        {
            // The node asks again in a second.
        }
    }
}
