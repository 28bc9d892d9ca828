using System.Net;
using System.Text;
using Gantry.Http;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Managers;
using Gantry.Model.Networks;
using Gantry.Worker.Session.Https;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Nodes.Replication;

/// <summary>
/// Forwards a request to the leader, which authenticates it itself. The follower vouches only for where it came from.
/// </summary>
internal sealed class LeaderProxy(IHttpForwarder forwarder, HttpsManagerClient node) : IDisposable
{
    /// <summary>How long a former leader may take to answer a request that cannot be repeated.</summary>
    private static readonly TimeSpan ResponseGrace = TimeSpan.FromSeconds(1);

    /// <summary>Roughly what a TLS connection to the leader and the buffers of a request take.</summary>
    private const int ForwardedRequestBytes = 32 << 10;

    private static readonly ForwarderRequestConfig Config = new()
    {
        Version = HttpVersion.Version11,
        ActivityTimeout = Timeout.InfiniteTimeSpan,
    };

    private readonly Lock _lock = new();
    private (NodeCredentials, CancellationToken) _poolKey;
    private HttpMessageInvoker? _pool;

    /// <returns>False if the request is unanswered, and can safely be sent again.</returns>
    public async Task<bool> TryForwardAsync(HttpContext http, LeaderContact leader)
    {
        // Each forwarded request takes a connection to the leader, and one of HTTP/2 can bring a thousand.
        using var turn = await ConnectionBudget.WaitForTurnAsync(http);
        PrepareBody(http);
        var isRepeatable =
            HttpMethods.IsGet(http.Request.Method) || http.Request.Headers.ContainsKey("Idempotency-Key");
        var transformer = new Transformer(turn);
        using var abandon = new CancellationTokenSource();
        await using var replaced = leader.Replaced.Register(() =>
            abandon.CancelAfter(isRepeatable ? TimeSpan.Zero : ResponseGrace)
        );
        var error = await forwarder.SendAsync(
            http,
            leader.Address,
            GetPool(leader),
            Config,
            transformer,
            abandon.Token
        );
        if ((error == ForwarderError.None && !transformer.IsNotLeader) || http.Response.HasStarted)
            return true;

        http.Response.Clear();
        var isInvalid = error is ForwarderError.RequestCreation or ForwarderError.RequestBodyClient;
        if (!isInvalid && (isRepeatable || transformer.IsNotLeader || WasNotSent(http)) && TryRewindBody(http.Request))
            return false;
        var failure = isInvalid
            ? ApiProblemFactory.CreateInvalidRequest("The request is incomplete or invalid.")
            : ApiProblemFactory.CreateLeaderChanged();
        await ProblemResponseMiddleware.WriteAsync(http, failure.Problem);
        return true;
    }

    public void Dispose() => _pool?.Dispose();

    private static bool WasNotSent(HttpContext http) =>
        http.GetForwarderErrorFeature()?.Exception
            is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    private static bool TryRewindBody(HttpRequest request) =>
        request.Body is not ReplayableBody body || body.TryRewind();

    /// <summary>
    /// Lets the body pass as it arrives, with a copy of a short one for the next leader. Only the leader can check
    /// credentials, and it answers strangers at once. So a request leaves the budget when it is complete.
    /// </summary>
    private static void PrepareBody(HttpContext http)
    {
        var request = http.Request;
        if (request.Body is ReplayableBody)
            return;
        ConnectionBudget.Charge(http, ForwardedRequestBytes);
        if (http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false)
        {
            // The HTTP client repeats a request without content by itself if the connection ends.
            if (!HttpMethods.IsGet(request.Method) && !HttpMethods.IsConnect(request.Method))
                request.ContentLength = 0;
            ExemptUnlessPublic(http);
            return;
        }

        // The leader applies the limit of the route.
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = null;
        request.Body = new ReplayableBody(request.Body)
        {
            OnProgress = keptBytes => ConnectionBudget.ReportProgress(http, keptBytes),
            OnEnd = () => ExemptUnlessPublic(http),
        };
    }

    // The leader sends these large files to anybody.
    private static void ExemptUnlessPublic(HttpContext http)
    {
        if (!ApiExplorer.IsForDocument(http.Request) && !ApiExplorer.IsForPage(http.Request))
            ConnectionBudget.Exempt(http);
    }

    // Connections of an earlier term may be dead. Disposing their pool lets requests in progress finish.
    private HttpMessageInvoker GetPool(LeaderContact leader)
    {
        lock (_lock)
        {
            var credentials = node.Credentials;
            if (_pool is not null && _poolKey == (credentials, leader.Replaced))
                return _pool;
            _pool?.Dispose();
            _poolKey = (credentials, leader.Replaced);

            // Kestrel accepts headers in UTF-8. By default, the handler would fail at each attempt to send them.
            var handler = node.Dialer.CreateHandler(credentials);
            handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8;
            return _pool = new HttpMessageInvoker(handler);
        }
    }

    private sealed class Transformer(IDisposable? turn) : HttpTransformer
    {
        public bool IsNotLeader { get; private set; }

        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext,
            HttpRequestMessage proxyRequest,
            string destinationPrefix,
            CancellationToken cancellationToken
        )
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            proxyRequest.Headers.Add(
                ManagerLinkProtocol.ForwardedForHeader,
                RouteAccessCheck.GetClientAddress(httpContext)
            );

            proxyRequest.RequestUri = VerbatimUri.Create(destinationPrefix, GetTarget(httpContext));
        }

        // Access keys sign the target as the client has sent it. A gRPC call has only the path that Gantry gave it.
        private static string GetTarget(HttpContext http) =>
            http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget is ['/', ..] sent
                ? sent
                : $"{http.Request.Path.ToUriComponent()}{http.Request.QueryString}";

        public override async ValueTask<bool> TransformResponseAsync(
            HttpContext httpContext,
            HttpResponseMessage? proxyResponse,
            CancellationToken cancellationToken
        )
        {
            IsNotLeader = proxyResponse?.Headers.Contains(ManagerLinkProtocol.NotLeaderHeader) == true;
            if (IsNotLeader || !await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken))
                return false;

            // A stream can last for hours, and only clients with credentials get one.
            var isStream = proxyResponse is { IsSuccessStatusCode: true, Headers.TransferEncodingChunked: true };
            if (isStream || proxyResponse?.StatusCode == HttpStatusCode.SwitchingProtocols)
                turn?.Dispose();

            // A client waits for the headers of a stream, whose first data may take long.
            // The flush must not throw: YARP would then try to clear a response that has started.
            if (isStream)
                await httpContext.Response.Body.FlushAsync(CancellationToken.None);
            return true;
        }
    }
}
