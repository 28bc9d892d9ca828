using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Gantry.Manager.Crypto;
using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Nodes;

/// <summary>
/// Receives heartbeats and answers them, one line each. The request that carries them may last for months, so the
/// checks made at the start of a request are repeated for each heartbeat.
/// </summary>
internal sealed class HeartbeatEndpoint(IManagerClient link, Func<HttpContext, Caller?> authenticate, ClusterCertificateAuthority authority, DeniedNodeRequestRecorder refusals, NodeRateLimiter quota)
{
    private const int MaxHeartbeatLength = 1_024;

    private static readonly HeartbeatResponse Acknowledgement = new();
    private static readonly byte[] AcknowledgementLine = [.. JsonWithoutDefaults.WriteBytes(Acknowledgement), (byte)'\n'];

    /// <summary>Returns when the worker has disconnected or must disconnect.</summary>
    public async Task HandleAsync(HttpContext http, NodeId node, CancellationToken ct)
    {
        var told = Acknowledgement;
        while (true)
        {
            var read = await http.Request.BodyReader.ReadAsync(ct);
            var rest = read.Buffer;
            while (rest.PositionOf((byte)'\n') is { } end)
            {
                var answer = await RecordAsync(http, node, rest.Slice(0, end), ct);
                Write(http.Response.BodyWriter, answer, told);
                await http.Response.BodyWriter.FlushAsync(ct);
                if (answer.Problem is not null)
                    return;
                told = answer;
                rest = rest.Slice(rest.GetPosition(1, end));
            }

            http.Request.BodyReader.AdvanceTo(rest.Start, rest.End);
            if (read.IsCompleted || rest.Length > MaxHeartbeatLength)
                return;
        }
    }

    /// <returns>All current values, whether they have changed or not.</returns>
    private async Task<HeartbeatResponse> RecordAsync(HttpContext http, NodeId node, ReadOnlySequence<byte> line, CancellationToken ct)
    {
        try
        {
            _ = authenticate(http);
            if (!quota.TryAcquire(node))
            {
                refusals.Record(node, nameof(NodeRateLimiter.Flood), NodeRateLimiter.Flood);
                return CreateRejection(NodeRateLimiter.RetryMessage);
            }

            var answer = await link.SendHeartbeatAsync(node, JsonWithoutDefaults.Read<Heartbeat>(line.ToArray()), ct);
            return answer with { Authorities = authority.Fingerprints };
        }
        catch (ApiProblemException unknown)
        {
            return CreateRejection(unknown.Message);
        }
        catch (JsonException unreadable)
        {
            return CreateRejection($"Invalid heartbeat: {unreadable.Message}");
        }
        catch (WorkerConnectionException unheard)
        {
            return new HeartbeatResponse(Problem: unheard.Message, IsRefused: unheard.IsRefused);
        }
    }

    private static void Write(PipeWriter to, HeartbeatResponse answer, HeartbeatResponse told)
    {
        // This is nearly always the case.
        if (answer == told)
        {
            to.Write(AcknowledgementLine);
            return;
        }

        JsonWithoutDefaults.Write(to, answer with
        {
            Authorities = answer.Authorities == told.Authorities ? null : answer.Authorities,
            HeartbeatEvery = answer.HeartbeatEvery == told.HeartbeatEvery ? null : answer.HeartbeatEvery,
        });
        to.Write("\n"u8);
    }

    private static HeartbeatResponse CreateRejection(string reason) => new(Problem: reason, IsRefused: true);
}
