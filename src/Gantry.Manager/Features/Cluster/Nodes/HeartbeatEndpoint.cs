using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Receives heartbeats and answers them, one line each. The request that carries them may last for months, so the
/// checks made at the start of a request are repeated for each heartbeat.
/// </summary>
internal sealed class HeartbeatEndpoint(
    IManagerClient managerClient,
    Func<HttpContext, Caller?> authenticate,
    ClusterCertificateAuthority authority,
    DeniedNodeRequestRecorder deniedRequests,
    NodeRateLimiter rateLimiter
)
{
    private const int MaxHeartbeatLength = 1_024;

    private static readonly HeartbeatResponse Acknowledgement = new();
    private static readonly byte[] AcknowledgementLine =
    [
        .. JsonWithoutDefaults.WriteBytes(Acknowledgement),
        (byte)'\n',
    ];

    /// <summary>Returns when the worker has disconnected or must disconnect.</summary>
    public async Task HandleAsync(HttpContext http, NodeId node, CancellationToken ct)
    {
        var response = Acknowledgement;
        while (true)
        {
            var read = await http.Request.BodyReader.ReadAsync(ct);
            var rest = read.Buffer;
            while (rest.PositionOf((byte)'\n') is { } end)
            {
                var reply = await RecordAsync(http, node, rest.Slice(0, end), ct);
                Write(http.Response.BodyWriter, reply, response);
                await http.Response.BodyWriter.FlushAsync(ct);
                if (reply.Problem is not null)
                    return;
                response = reply;
                rest = rest.Slice(rest.GetPosition(1, end));
            }

            http.Request.BodyReader.AdvanceTo(rest.Start, rest.End);
            if (read.IsCompleted || rest.Length > MaxHeartbeatLength)
                return;
        }
    }

    /// <returns>All current values, whether they have changed or not.</returns>
    private async Task<HeartbeatResponse> RecordAsync(
        HttpContext http,
        NodeId node,
        ReadOnlySequence<byte> line,
        CancellationToken ct
    )
    {
        try
        {
            _ = authenticate(http);
            if (!rateLimiter.TryAcquire(node))
            {
                deniedRequests.Record(node, nameof(NodeRateLimiter.Flood), NodeRateLimiter.Flood);
                return CreateRejection(NodeRateLimiter.RetryMessage);
            }

            var response = await managerClient.SendHeartbeatAsync(
                node,
                JsonWithoutDefaults.Read<Heartbeat>(line.ToArray()),
                ct
            );

            // A worker counts stop_after from its last response, and a successor may already be counting its silence.
            if (http.Features.Get<TermFeature>() is { } term && !await term.ConfirmAsync())
                return new HeartbeatResponse(Problem: "The manager is no longer the leader.");
            return response with { Authorities = authority.Fingerprints };
        }
        catch (ApiProblemException ex)
        {
            return CreateRejection(ex.Message);
        }
        catch (JsonException ex)
        {
            return CreateRejection($"Invalid heartbeat: {ex.Message}");
        }
        catch (WorkerConnectionException ex)
        {
            return new HeartbeatResponse(Problem: ex.Message, IsRefused: ex.IsRefused);
        }
    }

    private static void Write(PipeWriter to, HeartbeatResponse response, HeartbeatResponse lastResponse)
    {
        // This is nearly always the case.
        if (response == lastResponse)
        {
            to.Write(AcknowledgementLine);
            return;
        }

        JsonWithoutDefaults.Write(
            to,
            response with
            {
                Authorities = response.Authorities == lastResponse.Authorities ? null : response.Authorities,
                HeartbeatEvery =
                    response.HeartbeatEvery == lastResponse.HeartbeatEvery ? null : response.HeartbeatEvery,
            }
        );
        to.Write("\n"u8);
    }

    private static HeartbeatResponse CreateRejection(string reason) => new(Problem: reason, IsRefused: true);
}
