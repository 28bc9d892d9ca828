using System.Net;
using System.Threading.RateLimiting;
using Gantry.Http;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Ingress.Routing;

/// <summary>Decides which requests of a route reach a task.</summary>
/// <param name="passwords">
/// Null if no passwords are required, or if they have not arrived yet; in the latter case all requests are denied.
/// </param>
internal sealed class RouteAccessCheck(IngressRoute rule, HtpasswdFile? passwords) : IDisposable
{
    private readonly IPNetwork[] _allow = [.. rule.Allow.Select(r => IPNetwork.Parse(r))];
    private readonly IPNetwork[] _deny = [.. rule.Deny.Select(r => IPNetwork.Parse(r))];

    private readonly PartitionedRateLimiter<IPAddress>? _limiter = rule.RateLimit is not { } limit
        ? null
        : PartitionedRateLimiter.Create<IPAddress, IPAddress>(client =>
            rule.RateBurst > 0
                ? RateLimitPartition.GetTokenBucketLimiter(client, _ => CreateBucket(limit, rule.RateBurst))
                : RateLimitPartition.GetSlidingWindowLimiter(client, _ => new SlidingWindowRateLimiterOptions
                {
                    PermitLimit = limit.Requests,
                    Window = limit.Per,
                    SegmentsPerWindow = 4,
                })
        );

    /// <summary>
    /// Whether this check still matches the route, so that it can be reused with its rate limit state.
    /// </summary>
    public bool Matches(IngressRoute other, HtpasswdFile? others) =>
        (rule.RateLimit, rule.RateBurst) == (other.RateLimit, other.RateBurst)
        && rule.BasicAuth == other.BasicAuth
        && passwords?.Text == others?.Text
        && rule.MaxBodyBytes == other.MaxBodyBytes
        && rule.Maintenance == other.Maintenance
        && rule.Allow.SequenceEqual(other.Allow)
        && rule.Deny.SequenceEqual(other.Deny);

    /// <returns>Null if the request may pass.</returns>
    public async ValueTask<DirectResponse?> CheckAsync(HttpContext http)
    {
        var client = ClientAddress.FromContext(http) ?? IPAddress.None;
        if (!IsAllowed(client))
            return new DirectResponse(
                StatusCodes.Status403Forbidden,
                "This route is closed, or not open to your IP address."
            );
        if (_limiter is not null && !IsWithinLimit(client))
            return new DirectResponse(
                StatusCodes.Status429TooManyRequests,
                "Too many requests. Try again later.",
                "Retry-After",
                $"{Math.Max(1, rule.RateLimit!.Per.TotalSeconds / 4):0}"
            );
        if (rule.NeedsPassword() && !await IsKnownUserAsync(http))
            return new DirectResponse(
                StatusCodes.Status401Unauthorized,
                "A user name and password are required.",
                "WWW-Authenticate",
                "Basic realm=\"restricted\", charset=\"UTF-8\""
            );
        if (rule.Maintenance is { } text)
            return new DirectResponse(StatusCodes.Status503ServiceUnavailable, text, "Retry-After", "60");
        if (!IsTooLarge(http))
            return null;

        // The server closes the connection instead of reading the body, so the client must not send another request on it.
        var tooLarge = new DirectResponse(StatusCodes.Status413PayloadTooLarge, FormatBodyLimitMessage(rule));
        return HttpProtocol.IsHttp11(http.Request.Protocol)
            ? tooLarge with
            {
                HeaderName = "Connection",
                HeaderValue = "close",
            }
            : tooLarge;
    }

    public static string FormatBodyLimitMessage(IngressRoute rule) =>
        $"The request body is too large: the limit is {rule.MaxBodyBytes} bytes.";

    public void Dispose() => _limiter?.Dispose();

    // The limiter refills its buckets only a few times a second, so a smaller one would not reach the rate.
    private static TokenBucketRateLimiterOptions CreateBucket(RateLimit limit, int burst) =>
        new()
        {
            TokenLimit = Math.Max(burst, (int)(limit.Requests / limit.Per.TotalSeconds / 4)),
            TokensPerPeriod = limit.Requests,
            ReplenishmentPeriod = limit.Per,
            AutoReplenishment = false,
        };

    private ValueTask<bool> IsKnownUserAsync(HttpContext http) =>
        passwords?.AuthenticateAsync(http.Request.Headers.Authorization.ToString(), http.RequestAborted)
        ?? ValueTask.FromResult(false);

    private bool IsAllowed(IPAddress client) =>
        !_deny.Any(r => r.Contains(client)) && (_allow.Length == 0 || _allow.Any(r => r.Contains(client)));

    private bool IsWithinLimit(IPAddress client)
    {
        try
        {
            using var lease = _limiter!.AttemptAcquire(ClientAddress.ToRateLimitKey(client));
            return lease.IsAcquired;
        }
        catch (ObjectDisposedException)
        {
            // The route changed while this request was on its way.
            return true;
        }
    }

    // A body of unknown length is cut off by the server when it exceeds the limit.
    private bool IsTooLarge(HttpContext http)
    {
        if (rule.MaxBodyBytes == 0)
            return false;
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = rule.MaxBodyBytes;
        return http.Request.ContentLength > rule.MaxBodyBytes;
    }
}
