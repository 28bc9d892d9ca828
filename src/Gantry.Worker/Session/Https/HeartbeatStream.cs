using System.Buffers;
using System.IO.Pipelines;
using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// Exchanges heartbeats over one endless request, one line each way. A request per heartbeat would cost the manager
/// three times as much.
/// </summary>
internal sealed class HeartbeatStream(ManagerConnection connection, Stream stream, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan ResendDelay = TimeSpan.FromSeconds(1);

    private readonly PipeReader _answers = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 512));
    private Task<HeartbeatResponse>? _next;
    private int _unanswered;

    private TimeSpan ResponseTimeout => connection.Contact.ResponseTimeout;

    public ManagerConnection Over => connection;

    /// <summary>The latest values from the manager's responses.</summary>
    public HeartbeatResponse Said { get; private set; } = new();

    public static async Task<HeartbeatStream> OpenAsync(
        ManagerConnection connection,
        NodeId node,
        TimeProvider time,
        CancellationToken ct
    ) => new(connection, await connection.OpenAsync($"/v1/link/{node}/pulse", ct), time);

    /// <summary>
    /// Sends a heartbeat and waits for the response. The response may be delayed by many assignments on the same
    /// connection; the manager is alive then, and gets further heartbeats meanwhile.
    /// </summary>
    /// <exception cref="WorkerConnectionException">There was no response, or the manager closed the stream.</exception>
    public async Task SendHeartbeatAsync(Heartbeat heartbeat, CancellationToken ct)
    {
        byte[] line = [.. JsonWithoutDefaults.WriteBytes(heartbeat), (byte)'\n'];
        try
        {
            do
            {
                await stream.WriteAsync(line, ct).AsTask().WaitAsync(ResponseTimeout, time, ct);
                _unanswered++;
            } while (!await TryWaitForResponseAsync(ct));
        }
        catch (TimeoutException ex)
        {
            throw new WorkerConnectionException(
                $"{connection.Manager} did not respond within {ResponseTimeout.TotalSeconds:0.#} s.",
                ex
            );
        }
        catch (Exception ex) when (ex is IOException or HttpRequestException or ObjectDisposedException)
        {
            throw new WorkerConnectionException($"Connection to {connection.Manager} lost: {ex.Message}", ex);
        }
    }

    public void Dispose() => stream.Dispose();

    /// <returns>False if there is no response yet and the next heartbeat is due.</returns>
    private async Task<bool> TryWaitForResponseAsync(CancellationToken ct)
    {
        while (_unanswered > 0)
        {
            _next ??= ReadAsync(ct);
            try
            {
                HandleResponse(await _next.WaitAsync(ResendDelay, time, ct));
            }
            catch (TimeoutException) when (connection.Contact.Silence < ResponseTimeout)
            {
                return false;
            }
        }

        return true;
    }

    private void HandleResponse(HeartbeatResponse response)
    {
        _next = null;
        _unanswered--;
        connection.Contact.RecordContact();
        if (response.Problem is { } problem)
            throw new WorkerConnectionException(problem) { IsRefused = response.IsRefused };
        Said = new HeartbeatResponse(response.Authorities ?? Said.Authorities)
        {
            HeartbeatEvery = response.HeartbeatEvery ?? Said.HeartbeatEvery,
        };
        if (response.HeartbeatEvery is { } interval)
            connection.Contact.HeartbeatEvery = interval;
    }

    private async Task<HeartbeatResponse> ReadAsync(CancellationToken ct)
    {
        while (true)
        {
            var read = await _answers.ReadAsync(ct);
            if (read.Buffer.PositionOf((byte)'\n') is { } end)
            {
                var response = JsonWithoutDefaults.Read<HeartbeatResponse>(read.Buffer.Slice(0, end).ToArray());
                _answers.AdvanceTo(read.Buffer.GetPosition(1, end));
                return response;
            }

            _answers.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.IsCompleted)
                throw new WorkerConnectionException($"{connection.Manager} closed the session.");
        }
    }
}
