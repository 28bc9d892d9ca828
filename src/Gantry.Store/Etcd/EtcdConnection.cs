using System.Security.Cryptography;
using Etcdserverpb;
using Gantry.Host.Streams;
using Grpc.Core;
using Grpc.Net.Client;

namespace Gantry.Store.Etcd;

/// <summary>Sends requests to one member of etcd, and moves to the next when that one fails. Thread-safe.</summary>
/// <remarks>
/// Uses only the generated client of dotnet-etcd. Its own client spreads calls over all members, also frozen ones, and
/// prints failures to the console.
/// </remarks>
internal sealed class EtcdConnection(EtcdSettings settings, TimeProvider time) : IDisposable
{
    /// <summary>
    /// A write that is in flight when etcd's leader dies waits out its whole deadline, so each attempt gets only a
    /// share of the time.
    /// </summary>
    private const int AttemptsPerTimeout = 5;

    private readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(settings.SocketPath is null ? 100 : 20);
    private readonly Lock _lock = new();
    private GrpcChannel? _channel;
    private int _member;

    /// <summary>Sends a request, which must be safe to repeat, also out of order.</summary>
    /// <exception cref="EtcdRequestException">etcd has refused it, or no member has answered in time.</exception>
    public async Task<T> CallAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> send, CancellationToken ct)
    {
        var start = time.GetTimestamp();
        for (var isRetry = false; ; isRetry = true)
        {
            GrpcChannel? channel = null;
            try
            {
                var deadline = time.GetUtcNow().UtcDateTime + (settings.Timeout / AttemptsPerTimeout);
                using var call = send(
                    settings.Invoker ?? (channel = GetChannel()).CreateCallInvoker(),
                    new CallOptions(deadline: deadline, cancellationToken: ct)
                );
                return await call;
            }
            catch (RpcException ex) when (IsRefusal(ex.StatusCode))
            {
                throw new EtcdRequestException($"{settings} refused the request: {ex.Status.Detail}.", ex)
                {
                    IsRefused = true,
                    MayStillArrive = isRetry,
                };
            }
            catch (Exception ex) when (IsConnectionFailure(ex))
            {
                ct.ThrowIfCancellationRequested();
                if (settings.SocketPath is null)
                    Discard(channel);
                if (time.GetElapsedTime(start) >= settings.Timeout)
                    throw new EtcdRequestException(
                        $"Cannot reach {settings}, or it has no quorum: {Describe(ex).TrimEnd('.')}.",
                        ex
                    )
                    {
                        MayStillArrive = true,
                    };
            }

            await Task.Delay(_retryDelay, time, ct);
        }
    }

    /// <inheritdoc cref="CallAsync"/>
    public Task<TxnResponse> SendAsync(TxnRequest request, CancellationToken ct) =>
        CallAsync((invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), ct);

    /// <inheritdoc cref="CallAsync"/>
    public Task<RangeResponse> SendAsync(RangeRequest request, CancellationToken ct)
    {
        request.Serializable = settings.IsReadOnly;
        return CallAsync((invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options), ct);
    }

    /// <summary>Returns the endpoints, beginning with the one that is in use.</summary>
    public IReadOnlyList<Uri> ListEndpointsFromCurrent()
    {
        lock (_lock)
            return [.. settings.Endpoints.Skip(_member), .. settings.Endpoints.Take(_member)];
    }

    public SocketsHttpHandler CreateHandler() =>
        new()
        {
            UseProxy = false,
            SslOptions = settings.CreateTlsOptions(),
            ConnectCallback = settings.SocketPath is { } path
                ? (_, ct) => SocketDialer.ConnectUnixAsync(path, ct)
                : null,
        };

    public void Dispose() => Discard(_channel);

    // One exception exists: of concurrent writes that cross etcd's quota together, some are stored although they were refused.
    private static bool IsRefusal(StatusCode status) =>
        status
            is StatusCode.InvalidArgument
                or StatusCode.ResourceExhausted
                or StatusCode.OutOfRange
                or StatusCode.FailedPrecondition
                or StatusCode.NotFound
                or StatusCode.PermissionDenied
                or StatusCode.Unauthenticated;

    // Another call may have discarded the channel, or the certificate files may be in the middle of a renewal.
    private static bool IsConnectionFailure(Exception ex) =>
        ex is RpcException or ObjectDisposedException or IOException or CryptographicException;

    private static string Describe(Exception ex) =>
        ex is RpcException { Status: var status }
            ? status.DebugException?.GetBaseException().Message ?? $"{status.StatusCode} {status.Detail}".Trim()
            : ex.Message;

    private GrpcChannel GetChannel()
    {
        lock (_lock)
            return _channel ??= GrpcChannel.ForAddress(
                settings.Endpoints[_member],
                new GrpcChannelOptions
                {
                    HttpHandler = CreateHandler(),
                    DisposeHttpClient = true,
                    MaxReceiveMessageSize = null,
                }
            );
    }

    private void Discard(GrpcChannel? failed)
    {
        lock (_lock)
        {
            if (_channel == failed)
                (_channel, _member) = (null, (_member + 1) % settings.Endpoints.Count);
        }

        failed?.Dispose();
    }
}
