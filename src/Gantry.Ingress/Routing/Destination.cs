using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Gantry.Ingress.Connections;
using Gantry.Model.Networks;

namespace Gantry.Ingress.Routing;

/// <summary>
/// One port of one task, with the connections to it. After it has left the configuration, its requests continue for as
/// long as the task does, and its connections close when the last request has ended.
/// </summary>
internal sealed class Destination : IDisposable
{
    /// <summary>The default of Go's HTTP client, and so of Caddy and Traefik.</summary>
    private const int MaxResponseHeaderKibibytes = 10 << 10;

    /// <summary>How long a destination to which no connection could be opened is the last choice.</summary>
    private static readonly TimeSpan FailureCooldown = TimeSpan.FromSeconds(5);

    /// <summary>A refusal costs no time, and a task that has just started will listen soon.</summary>
    private static readonly TimeSpan RefusalCooldown = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _retiredCts = new();
    private long _failedAt;
    private volatile bool _wasRefused;

    // One reference for being in the configuration, and one for each request.
    private int _uses = 1;

    public Destination(TaskConnectionSettings settings, VisitorCounters counters, TimeProvider time)
    {
        _time = time;
        Settings = settings;
        Counters = counters;
        var authority = NetworkSubnetCalculator.JoinHostPort(settings.Address, settings.Port);
        Origin = $"{(settings.Tls is null ? "http" : "https")}://{authority}";
        Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes($"{Origin}/")).AsSpan(0, 8));
        var handler = CreateHandler();
        new TaskConnector(settings, counters.CountConnection, time, _retiredCts.Token).Attach(handler);
        Client = new HttpMessageInvoker(new RequestStartHandler(new UnbufferedUploadHandler(handler)));
    }

    public TaskConnectionSettings Settings { get; }

    /// <summary>For example <c>http://10.128.0.2:8080</c>.</summary>
    public string Origin { get; }

    /// <summary>Identifies the destination in cookies without revealing its address.</summary>
    public string Id { get; }

    public VisitorCounters Counters { get; }

    public HttpMessageInvoker Client { get; }

    /// <summary>Whether the destination has left the configuration.</summary>
    public bool IsRetired => _retiredCts.IsCancellationRequested;

    public int Requests => Volatile.Read(ref _uses) - 1;

    public bool IsFailing =>
        Volatile.Read(ref _failedAt) is var at
        && at != 0
        && _time.GetElapsedTime(at) < (_wasRefused ? RefusalCooldown : FailureCooldown);

    /// <summary>Creates a handler that adds nothing to requests, and changes nothing in responses.</summary>
    [SuppressMessage("Usage", "CA2262", Justification = "The value is in kibibytes.")]
    public static SocketsHttpHandler CreateHandler() =>
        new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            EnableMultipleHttp2Connections = true,
            ActivityHeadersPropagator = null,
            MaxResponseHeadersLength = MaxResponseHeaderKibibytes,
            RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        };

    /// <summary>Classifies why a request got no response. If no connection could be opened, this becomes the last choice.</summary>
    public AttemptOutcome RecordFailure(Exception? failure)
    {
        var undelivered = UndeliveredRequestException.FindIn(failure);
        if (undelivered is { WasReused: true })
            return AttemptOutcome.IdleConnectionClosed;
        var error = (failure as HttpRequestException)?.HttpRequestError;
        if (error is HttpRequestError.InvalidResponse or HttpRequestError.ConfigurationLimitExceeded)
            return AttemptOutcome.InvalidResponse;
        if (undelivered is null && error is not HttpRequestError.ConnectionError)
            return AttemptOutcome.Unanswered;

        var cause = failure?.InnerException;
        _wasRefused = cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        Volatile.Write(ref _failedAt, _time.GetTimestamp());
        return cause is TimeoutException ? AttemptOutcome.ConnectTimedOut : AttemptOutcome.Refused;
    }

    public void MarkWorking()
    {
        if (Volatile.Read(ref _failedAt) != 0)
            Volatile.Write(ref _failedAt, 0);
    }

    /// <returns>False if the destination left the configuration and has closed its connections.</returns>
    public bool TryBegin()
    {
        for (var uses = Volatile.Read(ref _uses); uses > 0; )
        {
            var seen = Interlocked.CompareExchange(ref _uses, uses + 1, uses);
            if (seen == uses)
                return true;
            uses = seen;
        }

        return false;
    }

    public void End()
    {
        if (Interlocked.Decrement(ref _uses) == 0)
            Dispose();
    }

    /// <summary>Marks the destination as removed from the configuration.</summary>
    public void Retire()
    {
        _retiredCts.Cancel();
        End();
    }

    public void Dispose()
    {
        Client.Dispose();
        _retiredCts.Dispose();
    }
}
