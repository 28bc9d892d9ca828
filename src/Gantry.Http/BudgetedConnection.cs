using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Gantry.Http;

/// <summary>
/// Estimates what one connection holds for a stranger, and charges that to the budget. The requests of HTTP/2 share their
/// connection, so received bytes count only as far as they can belong to a request that is not exempt. Thread-safe.
/// </summary>
/// <param name="parent">For a stream of HTTP/3, which is charged like a connection of HTTP/1: its QUIC connection.</param>
internal sealed class BudgetedConnection(
    BaseConnectionContext context,
    BudgetedConnection? parent,
    ConnectionBudget budget,
    TimeProvider time
)
{
    /// <summary>Enough for a handshake and an ordinary request. The limit of connections bounds the sum of these.</summary>
    private const int FreeBytes = 8 << 10;

    /// <summary>Kestrel reads on while a request waits for a thread, so a body can arrive before its request begins.</summary>
    private const int MaxEarlyBytes = 1 << 20;

    /// <summary>Roughly a stream of HTTP/2 with the end of its response.</summary>
    private const int UnsentResponseBytes = 12 << 10;

    private const int MaxTurns = 16;

    private readonly Lock _lock = new();

    /// <summary>The open requests that are not exempt.</summary>
    private readonly List<BudgetedRequest> _charged = [];

    /// <summary>The streams of HTTP/2 whose request has ended without being exempt, until their last frame is sent.</summary>
    private HashSet<int>? _unsentStreams;
    private int _exemptRequests;
    private long _extraBytes;
    private long _maxBodyBytes;
    private long _receivedBytes;
    private long _totalBytes;
    private long _unfinishedHeaderBytes;
    private CountingPipeReader? _input;

    /// <summary>The rest of a body after an early response, which the server reads without keeping it.</summary>
    private long _discardedBytes;
    private long _since = time.GetTimestamp();
    private bool _isClosed;
    private ConnectionUsage _usage;

    public EndPoint? RemoteEndPoint => context.RemoteEndPoint;

    /// <inheritdoc cref="ConnectionBudget.WaitForTurnAsync" path="/summary"/>
    public ConcurrencyLimiter Turns
    {
        get
        {
            lock (_lock)
                return field ??= new(
                    new ConcurrencyLimiterOptions { PermitLimit = MaxTurns, QueueLimit = int.MaxValue }
                );
        }
    }

    public ConnectionUsage Usage
    {
        get
        {
            lock (_lock)
                return _usage;
        }
    }

    /// <summary>Starts to count the connection and its input.</summary>
    public void Open()
    {
        if (context is ConnectionContext withInput)
            _input = CountingPipeReader.Attach(withInput, received => CountReceived(received.Length));
        context.Features.Set(this);
        lock (_lock)
            UpdateUsage();
        budget.Enforce();
    }

    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            UpdateUsage();
        }
    }

    public BudgetedRequest BeginRequest(HttpContext http)
    {
        var request = new BudgetedRequest(this, http);
        lock (_lock)
        {
            _charged.Add(request);
            _extraBytes += request.ExtraBytes;
            _maxBodyBytes += request.MaxBodyBytes;
            _discardedBytes = 0;
            request.Start = _totalBytes - _receivedBytes;
            UpdateUsage();
        }

        budget.Enforce();
        return request;
    }

    public void Charge(BudgetedRequest request, long bytes)
    {
        lock (_lock)
        {
            if (!_charged.Contains(request))
                return;
            request.ExtraBytes += bytes;
            _extraBytes += bytes;
            UpdateUsage();
        }

        budget.Enforce();
    }

    public void Exempt(BudgetedRequest request)
    {
        lock (_lock)
        {
            if (!TryRelease(request))
                return;
            request.IsExempt = true;
            _exemptRequests++;
            UpdateUsage();
        }

        parent?.AddExemptStreams(1);
    }

    public void End(BudgetedRequest request)
    {
        var unsentStream = request.IsExempt ? null : request.FindOpenStream();
        lock (_lock)
        {
            if (unsentStream is { } id)
                (_unsentStreams ??= []).Add(id);
            if (request.IsExempt)
                _exemptRequests--;
            if (request.Http1BodyBytes is { } length)
                _discardedBytes = Math.Max(0, length - (_totalBytes - request.Start));
            if (!TryRelease(request))
                _receivedBytes = Math.Min(_receivedBytes, _maxBodyBytes);

            // The next request may have arrived already.
            _receivedBytes = Math.Max(_receivedBytes, _input!.UnconsumedBytes);
            if (_charged.Count == 0)
                _since = time.GetTimestamp();
            UpdateUsage();
        }

        if (request.IsExempt)
            parent?.AddExemptStreams(-1);
        else
            budget.Enforce();
    }

    public void EndStream(int id)
    {
        lock (_lock)
        {
            if (_unsentStreams?.Remove(id) is true)
                UpdateUsage();
        }
    }

    public void ReportProgress(long keptBytes)
    {
        lock (_lock)
        {
            if (_charged.Count != 1)
                return;
            _receivedBytes = keptBytes;
            _since = time.GetTimestamp();
            UpdateUsage();
        }
    }

    /// <param name="bytes">The most that an unfinished block of HTTP/2 headers can hold; 0 when it has ended.</param>
    public void SetUnfinishedHeaders(long bytes)
    {
        lock (_lock)
        {
            _unfinishedHeaderBytes = bytes;
            UpdateUsage();
        }

        budget.Enforce();
    }

    /// <summary>Closes the connection. If it has an exempt request, only its other requests end.</summary>
    public void Evict()
    {
        lock (_lock)
        {
            // Kestrel reuses the context of a closed stream for another request.
            if (_isClosed)
                return;
            if (_exemptRequests == 0)
            {
                _isClosed = true;
                context.Abort(new ConnectionAbortedException("The budget for clients without credentials is used up."));
            }
            else
            {
                // A request leaves the list under this lock before Kestrel reuses its context.
                foreach (var request in _charged.ToArray())
                {
                    TryRelease(request);
                    request.Abort();
                }
            }

            UpdateUsage();
        }
    }

    private void AddExemptStreams(int count)
    {
        lock (_lock)
        {
            _exemptRequests += count;
            _since = time.GetTimestamp();
            UpdateUsage();
        }
    }

    private void CountReceived(long bytes)
    {
        lock (_lock)
        {
            _totalBytes += bytes;
            var discarded = Math.Min(bytes, _discardedBytes);
            _discardedBytes -= discarded;
            if (_receivedBytes == 0 && _charged.Count == 0)
                _since = time.GetTimestamp();
            _receivedBytes += bytes - discarded;
            UpdateUsage();
        }

        budget.Enforce();
    }

    private bool TryRelease(BudgetedRequest request)
    {
        if (!_charged.Remove(request))
            return false;
        _extraBytes -= request.ExtraBytes;
        _maxBodyBytes -= request.MaxBodyBytes;
        _receivedBytes = Math.Min(_receivedBytes, _maxBodyBytes);
        return true;
    }

    private void UpdateUsage()
    {
        var heldBytes = _receivedBytes + _unfinishedHeaderBytes + ((_unsentStreams?.Count ?? 0) * UnsentResponseBytes);
        if (_exemptRequests > 0)
        {
            _receivedBytes = Math.Min(_receivedBytes, _maxBodyBytes + MaxEarlyBytes);
            heldBytes = Math.Min(_receivedBytes, _maxBodyBytes);
        }

        var bytes = Math.Max(0, heldBytes + _extraBytes - FreeBytes);
        var usage = _isClosed ? default : new ConnectionUsage(bytes, _exemptRequests == 0 ? 1 : 0, _since);
        budget.Add(usage.Bytes - _usage.Bytes, usage.Connections - _usage.Connections);
        _usage = usage;
    }
}
