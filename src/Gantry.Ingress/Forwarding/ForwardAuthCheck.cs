using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// Asks the server of a <see cref="ForwardAuthPolicy"/> about a request, with the headers that Traefik and Caddy send.
/// </summary>
internal sealed class ForwardAuthCheck(TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly HttpMessageInvoker HttpsClient = new(Destination.CreateHandler());

    private static readonly HashSet<string> ConnectionHeaders = new(
        ["Host", "Connection", "Keep-Alive", "Transfer-Encoding", "TE", "Trailer", "Upgrade", "Expect"],
        StringComparer.OrdinalIgnoreCase
    );

    /// <param name="pass">Answers the request if it is allowed.</param>
    /// <returns>Null if the client has received a response.</returns>
    public async Task<DirectResponse?> RunAsync(
        HttpContext http,
        ServiceRoute route,
        ForwardAuthPolicy policy,
        Func<Task<DirectResponse?>> pass
    )
    {
        try
        {
            if (!await AuthorizeAsync(http, route, policy))
                return null;
        }
        catch (Exception ex)
            when (ex is HttpRequestException or OperationCanceledException && !http.Response.HasStarted)
        {
            AccessLog.RecordFailure(http, $"forward_auth {policy.Address}", ex);
            return new DirectResponse(StatusCodes.Status502BadGateway, "The authentication service did not answer.");
        }

        return await pass();
    }

    private async Task<bool> AuthorizeAsync(HttpContext http, ServiceRoute route, ForwardAuthPolicy policy)
    {
        var address = new Uri(policy.Address);
        if (route.AuthUpstream is null)
            return await AuthorizeAsync(http, policy, HttpsClient, address);
        var attempts = RequestAttempts.ForAuthentication(http, route, time);
        while (attempts.BeginNext() is { } destination)
        {
            try
            {
                var url = new Uri(destination.Origin + address.PathAndQuery);
                return await AuthorizeAsync(http, policy, destination.Client, url);
            }
            catch (HttpRequestException ex) when (!http.Response.HasStarted)
            {
                if (!attempts.TryContinue(destination, destination.RecordFailure(ex)))
                    throw;
                http.Response.Clear();
            }
            finally
            {
                destination.End();
            }
        }

        throw new HttpRequestException(
            $"No task of a service {address.Host} on a network of {route.Upstream.Service} has answered."
        );
    }

    /// <returns>False if the client has received the server's response instead.</returns>
    private async Task<bool> AuthorizeAsync(
        HttpContext http,
        ForwardAuthPolicy policy,
        HttpMessageInvoker client,
        Uri url
    )
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, http.RequestAborted);
        using var request = CreateRequest(http, policy, url);
        using var response = await client.SendAsync(request, linkedCts.Token);
        if (response.IsSuccessStatusCode)
        {
            CopyIdentity(response, policy, http.Request.Headers);
            CopyCookies(response, policy, http.Response);
            return true;
        }

        http.Response.StatusCode = (int)response.StatusCode;
        await HttpTransformer.Empty.TransformResponseAsync(http, response, linkedCts.Token);
        await response.Content.CopyToAsync(http.Response.Body, linkedCts.Token);
        return false;
    }

    private static HttpRequestMessage CreateRequest(HttpContext http, ForwardAuthPolicy policy, Uri url)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url)
        {
            Headers = { Host = new Uri(policy.Address).Authority },
        };
        foreach (var (name, values) in http.Request.Headers.Where(header => !ConnectionHeaders.Contains(header.Key)))
            request.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
        request.Headers.TryAddWithoutValidation($"{RouteHeaders.ForwardedPrefix}Method", http.Request.Method);
        request.Headers.TryAddWithoutValidation(
            $"{RouteHeaders.ForwardedPrefix}Uri",
            $"{RequestTarget.FromRequest(http)}"
        );
        return request;
    }

    // They are added last, because each attempt to reach a task begins with an empty response.
    private static void CopyCookies(HttpResponseMessage response, ForwardAuthPolicy policy, HttpResponse toClient)
    {
        if (
            policy.CopyCookies is not { } names
            || !response.Headers.NonValidated.TryGetValues("Set-Cookie", out var lines)
        )
            return;
        var cookies = lines.Where(line => names.Contains(line.Split('=', 2)[0].Trim())).ToArray();
        toClient.OnStarting(() =>
        {
            toClient.Headers.Append("Set-Cookie", cookies);
            return Task.CompletedTask;
        });
    }

    // CGI and its successors read an underscore in a name as a hyphen.
    private static void CopyIdentity(HttpResponseMessage response, ForwardAuthPolicy policy, IHeaderDictionary headers)
    {
        foreach (
            var name in headers
                .Keys.Where(name =>
                    policy.CopyHeaders.Contains(name.Replace('_', '-'), StringComparer.OrdinalIgnoreCase)
                )
                .ToList()
        )
            headers.Remove(name);
        foreach (var name in policy.CopyHeaders)
            headers[name] = response.Headers.NonValidated.TryGetValues(name, out var values)
                ? values.ToArray()
                : StringValues.Empty;
    }
}
