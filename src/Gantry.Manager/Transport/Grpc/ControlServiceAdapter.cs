using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>Answers each gRPC call with a request to the REST API, which authorizes, executes and records it.</summary>
/// <param name="rest">Serves a REST request, through the leader if this manager is a follower.</param>
internal sealed class ControlServiceAdapter(RequestDelegate rest)
{
    /// <summary>The trailer with the code of docs/problem-codes.md.</summary>
    private const string ProblemCodeTrailer = "gantry-problem-code";

    /// <summary>The message is sent as a trailer, and clients limit the size of those to a few kilobytes.</summary>
    private const int MaxMessageLength = 2000;

    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));
    private static readonly string[] CopiedHeaders = ["ETag", FailoverProtocol.StaleHeader];

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    /// <returns>The encoded response.</returns>
    public Task<byte[]> CallAsync(MethodDescriptor method, IMessage request, ServerCallContext call) =>
        SendAsync(method, request, call, async (body, _) =>
        {
            using var reader = new StreamReader(body);
            var json = await reader.ReadToEndAsync(call.CancellationToken);
            return Encode(json.Length == 0 ? "{}" : json, method);
        });

    public Task StreamAsync(
        MethodDescriptor method,
        IMessage request,
        IServerStreamWriter<byte[]> responses,
        ServerCallContext call
    ) => SendAsync(method, request, call, async (body, isWatch) =>
        {
            var ct = call.CancellationToken;
            var batches = isWatch ? ReadEventsAsync(body, ct) : body.ReadLinesAsync(Encoding.UTF8.GetString, ct);
            await foreach (var batch in batches)
            {
                foreach (var (index, json) in batch.Index())
                {
                    responses.WriteOptions = index < batch.Count - 1 ? Buffered : WriteOptions.Default;
                    await responses.WriteAsync(Encode(json, method), ct);
                }
            }

            return true;
        });

    /// <summary>Checks the credentials of a call whose message has not been read yet.</summary>
    public async Task<bool> IsAuthenticatedAsync(HttpContext call)
    {
        await using var exchange = new RestExchange(
            rest,
            new(HttpMethods.Get, LoginApi.GetCaller.Path),
            call,
            call.RequestAborted
        );
        await (await exchange.WaitForResponseAsync(call.RequestAborted)).CopyToAsync(Stream.Null, call.RequestAborted);
        return exchange.StatusCode == StatusCodes.Status200OK;
    }

    private async Task<T> SendAsync<T>(
        MethodDescriptor method,
        IMessage message,
        ServerCallContext call,
        Func<Stream, bool, Task<T>> read
    )
    {
        var (request, ct) = (RestRequest.FromMessage(method, message), call.CancellationToken);
        await using var exchange = new RestExchange(rest, request, call.GetHttpContext(), ct);
        try
        {
            var body = await exchange.WaitForResponseAsync(ct);
            if (exchange.StatusCode >= StatusCodes.Status400BadRequest)
            {
                var problem = await JsonSerializer.DeserializeAsync(body, ApiJsonContext.Default.ApiProblem, ct);
                throw ToException(problem ?? throw new IOException("The error response is empty."));
            }

            foreach (var name in CopiedHeaders)
                call.GetHttpContext().Response.Headers[name] = exchange.Headers[name];
            return await read(body, exchange.Headers.ContentType == "text/event-stream");
        }
        catch (IOException)
        {
            throw new RpcException(
                new Status(
                    StatusCode.Unavailable,
                    "The call was interrupted, because the leader changed or your permissions did. Call again."
                )
            );
        }
    }

    private static byte[] Encode(string json, MethodDescriptor method) =>
        Parser.Parse(json, method.OutputType).ToByteArray();

    private static async IAsyncEnumerable<List<string>> ReadEventsAsync(
        Stream body,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await foreach (var item in SseParser.Create(body).EnumerateAsync(ct))
            yield return [$$"""{"{{item.EventType}}":{{item.Data}},"resumeAfter":"{{item.EventId}}"}"""];
    }

    private static RpcException ToException(ApiProblem problem)
    {
        var message = string.Join('\n', [problem.Detail, .. problem.Problems ?? []]);
        return new RpcException(
            new Status(
                ToStatusCode(problem.Status),
                message.Length > MaxMessageLength ? $"{message[..MaxMessageLength]}..." : message
            ),
            new Metadata { { ProblemCodeTrailer, problem.Code } }
        );
    }

    private static StatusCode ToStatusCode(int status) =>
        status switch
        {
            400 => StatusCode.InvalidArgument,
            401 => StatusCode.Unauthenticated,
            403 => StatusCode.PermissionDenied,
            404 => StatusCode.NotFound,
            409 or 412 => StatusCode.Aborted,
            410 => StatusCode.OutOfRange,
            422 => StatusCode.FailedPrecondition,
            413 or 429 or 507 => StatusCode.ResourceExhausted,
            503 => StatusCode.Unavailable,
            _ => StatusCode.Internal,
        };
}
